// @test tier=proof needs=docker,ansible

// The lab's hosts cannot reach Debian's archive. This server can, so each command builds its image there.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { promisify } from 'node:util'
import { DIST } from '../../../scripts/setup/paths.ts'
import { SSH } from '../../../scripts/setup/ssh.ts'
import { VERSION } from '../../../src/lib/version.ts'
import { type BareHost, openBareHost } from '../../support/ansible/bare-host.ts'
import { docker } from '../../support/docker.ts'
import { BASE } from '../../support/images.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildRelease, RELEASES, type Release } from '../../support/released.ts'

const STEP_MS = 1_200_000
/** Its registry refuses connections at once. */
const DEBIAN = '127.0.0.1:1/debian'
const FAKE_VERSION = '0.1'
/** A base image with a package for which the archive has an update. */
const OUTDATED_DEBIAN = `FROM ${BASE}
RUN sed -i '/^Package: hostname$/,/^$/s/^Version: .*/Version: ${FAKE_VERSION}/' /var/lib/dpkg/status`

const COMPOSE_FILE = `name: shop
x-serfnode: { cluster: shop }
services:
  web:
    image: ${DEBIAN}
    init: true
    command: sh -c "echo started with $TEXT; exec sleep 1d"
`

describe('serfnode upgrade, on a bare server that 1.18.0 has set up', { skip: noLab() }, () => {
  let release: Release
  let host: BareHost
  let folder = ''

  const shell = async (line: string): Promise<string> => {
    const { DOCKER_HOST: _, PATH, ...inherited } = process.env
    const env = {
      ...inherited,
      PATH: `${folder}:${PATH}`,
      XDG_CONFIG_HOME: join(folder, 'config'),
      SERFNODE_BASE: DEBIAN,
    }
    const { stdout, stderr } = await promisify(execFile)('sh', ['-ec', line], {
      cwd: folder,
      env,
      timeout: STEP_MS,
    })
    return stderr + stdout
  }
  const install = (name: string, line: string) =>
    writeFile(join(folder, name), `#!/bin/sh\nexec ${line} "$@"`, { mode: 0o755 })
  const startOf = (container: string) =>
    host.exec(`docker inspect -f '{{.State.StartedAt}}' ${container}`)
  const outdated = new RegExp(`\\s${FAKE_VERSION}\\b`)
  const packageIn = (container: string) =>
    host.exec(`docker exec ${container} dpkg-query -W hostname`)

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sntest-laptop-'))
    release = await buildRelease(RELEASES.members, 'sntest-built-image-old')
    host = await openBareHost()
    await install(
      'ssh',
      `${SSH}/usr/bin/ssh -F none -i ${host.key} -o UserKnownHostsFile=${host.knownHosts}`,
    )
    await install('serfnode', `node ${release.cli}`)
    await writeFile(join(folder, 'compose.yaml'), COMPOSE_FILE)
    await writeFile(join(folder, 'Dockerfile'), OUTDATED_DEBIAN)

    const found = `serfnode host add --new shop --docker ${host.address}`
    await assert.rejects(shell(found), /get its base image/)
    await docker('save', '-o', join(folder, 'base.tar'), BASE)
    await shell(`ssh ${host.address} docker load <base.tar`)
    await shell(`ssh ${host.address} docker build -t ${DEBIAN} - <Dockerfile`)
    await shell(`${found}; serfnode context use shop; TEXT=one serfnode up; TEXT=two serfnode up`)
    await install('serfnode', `node ${DIST}/cli.cjs`)
  })
  after(async () => {
    await host?.close()
    await release?.remove()
    await rm(folder, { recursive: true, force: true })
  })

  test("builds the image there with Debian's current packages, and restarts neither the service nor the router", async () => {
    const starts = await startOf('shop-web-1 serfnode-router')
    assert.match(await shell('serfnode upgrade'), /building the image for \w+ on bare/)
    assert.equal(JSON.parse(await shell('serfnode host ls --json'))[0].version, VERSION)
    assert.equal(await startOf('shop-web-1 serfnode-router'), starts)
    assert.doesNotMatch(await packageIn('serfnode-host'), outdated)
  })

  test('keeps the saved logs, the names of variables, and the deploys', async () => {
    assert.match(await shell('serfnode logs --previous web'), /release 1.*started with one/s)
    assert.match(await shell('! serfnode up --dry-run'), /TEXT had a value/)
    await shell('serfnode rollback --yes')
    assert.match(await host.exec('docker logs shop-web-1'), /started with one/)
  })

  test("--routers gives the router Debian's current packages", async () => {
    const start = await startOf('shop-web-1')
    assert.match(await packageIn('serfnode-router'), outdated)
    await shell('serfnode upgrade --routers')
    assert.doesNotMatch(await packageIn('serfnode-router'), outdated)
    assert.match(await host.exec('docker exec shop-web-1 getent hosts web'), /web/)
    assert.equal(await startOf('shop-web-1'), start)
    assert.match(await shell('serfnode upgrade'), /up to date/)
  })
})
