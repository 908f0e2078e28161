// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, type TestContext, test } from 'node:test'
import { DIST, ROOT } from '../../../scripts/setup/paths.ts'
import { tryRun } from '../../../scripts/setup/run.ts'
import { docker, TEST_PREFIX } from '../../support/docker.ts'
import { type OtherEngine, startOtherEngine } from '../../support/engines/start.ts'
import { eventually } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { noLab } from '../../support/lab/requirements.ts'

const FORWARD = join(ROOT, 'test/support/engines/forward-socket.mjs')
const APP = { app: { image: BASE, command: 'sleep 1d', init: true } }
const RUN = ['run', IMAGE, 'node.yml', '--name', 'web', '--wait']

const serfnode = ({ folder, host }: OtherEngine, ...argv: string[]) => {
  writeFileSync(join(folder, 'node.yml'), JSON.stringify({ children: APP }))
  writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ name: 'shop', services: APP }))
  const options = { cwd: folder, env: { DOCKER_HOST: host }, timeoutMs: 300_000 }
  return tryRun(process.execPath, [join(DIST, 'cli.cjs'), ...argv], options)
}

describe('an engine with userns-remap', { skip: noLab() }, () => {
  test('is refused with the cause before anything is created', async (t) => {
    const daemonConfig = { 'userns-remap': 'default' }
    const engine = await startOtherEngine('debian-13', { daemonConfig })
    t.after(engine.close)
    for (const argv of [RUN, ['up']]) {
      const { code, stderr } = await serfnode(engine, ...argv)
      assert.match(stderr, /uses userns-remap.*\n.*daemon\.json/)
      assert.equal(code, 1)
    }
    assert.equal(await docker('-H', engine.host, 'ps', '-aq'), '')
  })
})

describe('a rootless engine', { skip: noLab() }, () => {
  test('runs a project, and refuses to add a host before it logs in there', async (t) => {
    const engine = await startOtherEngine('docker-rootless')
    t.after(engine.close)
    const { code, stderr } = await serfnode(engine, 'up')
    assert.equal(code, 0, stderr)
    assert.match((await serfnode(engine, 'host', 'add', engine.address)).stderr, /is rootless/)
  })
})

describe('an engine behind a forwarded socket', { skip: noLab() }, () => {
  let engine: OtherEngine
  const onEngine = (...args: string[]) => docker('-H', engine.host, ...args)

  /** Runs a node with a child, and a project, through a socket that the engine cannot see. */
  const runBoth = async (t: TestContext, ...replacement: string[]): Promise<void> => {
    const folder = mkdtempSync(join(tmpdir(), `${TEST_PREFIX}client-`))
    const socket = join(folder, 'docker.sock')
    const upstream = join(engine.folder, 'docker.sock')
    const forwarder = spawn(process.execPath, [FORWARD, socket, upstream, ...replacement])
    t.after(async () => {
      forwarder.kill()
      rmSync(folder, { recursive: true })
      await serfnode(engine, 'rm', 'web')
      await serfnode(engine, 'down')
    })
    await eventually(async () => assert.ok(existsSync(socket)))
    for (const argv of [['up'], RUN]) {
      const { code, stderr } = await serfnode({ ...engine, host: `unix://${socket}` }, ...argv)
      assert.equal(code, 0, stderr)
    }
  }

  before(async () => {
    engine = await startOtherEngine('debian-13')
  })
  after(() => engine?.close())

  test("runs nodes with the socket's path on the engine", async (t) => {
    await runBoth(t)
    const format = '{{index .HostConfig.Binds 0}} {{.HostConfig.SecurityOpt}}'
    for (const node of ['web', 'serfnode-host'])
      assert.match(
        await onEngine('inspect', '-f', format, node),
        /^\/var\/run\/docker.sock:(?!.*label)/,
      )
    assert.equal(await onEngine('ps', '-aqf', 'label=io.serfnode.helper=reading'), '')
  })

  test('exempts only the nodes from labels if it reports SELinux', async (t) => {
    await runBoth(t, 'name=seccomp', 'name=selinux')
    const options = (name: string) => onEngine('inspect', '-f', '{{.HostConfig.SecurityOpt}}', name)
    for (const node of ['web', 'serfnode-host'])
      assert.equal(await options(node), '[label=disable]')
    for (const app of ['app_app_web', 'shop-app-1'])
      assert.doesNotMatch(await options(app), /label/)
  })
})
