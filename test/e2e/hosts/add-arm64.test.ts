// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { eventually } from '../../support/eventually.ts'
import { ARM64_IMAGE, IMAGE, noEmulation } from '../../support/images.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, serving, up } from '../../support/lab/shop.ts'
import { installSshKey, openSsh } from '../../support/lab/ssh.ts'

const FORWARD = join(ROOT, 'test/support/engines/forward-socket.mjs')

/** A host needs netfilter, which qemu lacks. So this image only claims to be arm64. */
const RELABEL = `docker save ${ARM64_IMAGE} | LC_ALL=C sed 's/"architecture":"amd64"/"architecture":"arm64"/' | docker load`

/** Over ssh, the host's engine then reports `arch`, which must have five letters. */
const simulateProcessor = async (host: LabHost, arch: string): Promise<void> => {
  const socket = `/run/${arch}.sock`
  const forward = [FORWARD, socket, '/run/docker.sock', '"Arch":"amd64"', `"Arch":"${arch}"`]
  await host.exec(['sh', '-c', 'setsid -f node "$@" >/dev/null 2>&1', 'sh', ...forward])
  await eventually(() => host.exec(['test', '-S', socket]))
  await host.write('/srv/home/root/.bashrc', `export DOCKER_HOST=unix://${socket}\n`)
}

describe('host add to another processor type', { skip: noLab() || noEmulation() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost
  const add = () => run(h1, 'host', 'add', h2.address)

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
    await installSshKey(h1, await openSsh(lab))
    await h1.docker('tag', IMAGE, 'serfnode')
    await h2.docker('rmi', IMAGE)
    await h1.docker('tag', IMAGE, ARM64_IMAGE)
    await h1.exec(['sh', '-c', RELABEL])
    const deploy = { placement: { constraints: ['node.hostname == h1'] } }
    await up(h1, { services: { web: { ...serving('one'), deploy } } })
  })
  after(() => lab?.close())

  test('refuses one without an image before it changes either machine', async () => {
    await simulateProcessor(h2, 's390x')
    await assert.rejects(add, /it is s390x, and Serfnode runs on amd64 and arm64/)
    assert.equal(await h2.docker('images', '-q'), '')
    assert.doesNotMatch(await h1.docker('ps', '--format', '{{.Ports}}'), /->7946/)
  })

  test('copies the arm64 image, whose node joins', async () => {
    await simulateProcessor(h2, 'arm64')
    await add()
    const image = await h2.docker('inspect', '-f', '{{.Image}}', 'serfnode-host')
    assert.equal(await h2.docker('inspect', '-f', '{{.Architecture}}', image), 'arm64')
    assert.match(await run(h1, 'host', 'ls'), /h2/)
  })

  test('keeps that node if only the machine has the image', async () => {
    const nodeId = () => h2.docker('inspect', '--format', '{{.Id}}', 'serfnode-host')
    const before = await nodeId()
    await h1.docker('rmi', ARM64_IMAGE)
    await add()
    assert.equal(await nodeId(), before)
  })
})
