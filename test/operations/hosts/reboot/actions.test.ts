// The engines are fakes, which run no helper: this machine must not reboot.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, type TestContext, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { readOwnBootId } from '../../../../src/operations/hosts/reboot/host-shell.ts'
import { openRebootActions } from '../../../../src/operations/hosts/reboot/reboot-actions.ts'
import { createStockedCluster } from '../../../cli/stocked-cluster.ts'
import { replica } from '../placements.ts'

const KERNEL = '0b5c1f0e-7a52-4a6e-9d35-0c6f1d2e3a4b'
const toBootFiles = (id: string): string => id.replace('/', `\n1 (init) ${'0 '.repeat(19)}`)

const openCluster = async (t: TestContext) => {
  const cluster = await createStockedCluster(t)
  /** What the hosts' shells print. */
  const shell = {
    boot: toBootFiles(`${KERNEL}/7`),
    program: '/bin/x\n',
    unit: 'enabled\n',
    reboot: '\nexit=0',
  }
  cluster.helpers.run = ({ Config }) => {
    const line = `${Config.Entrypoint}`
    if (line.includes('boot_id')) return shell.boot
    if (line.includes('command -v')) return shell.program
    return line.includes('is-enabled') ? shell.unit : shell.reboot
  }
  const context = { ...cluster.h1.context(), env: { DOCKER_HOST: 'ssh://root@h1' } }
  return { ...cluster, shell, context, actions: await openRebootActions(context) }
}

describe('the check of a host', () => {
  const DRY_RUN = 'host reboot h2 --dry-run --command stand-in'

  test('refuses one without the program, or whose Docker would not come back', async (t) => {
    const { h1, shell } = await openCluster(t)
    for (shell.unit of ['enabled\n', 'static\n', '']) await h1.succeed(DRY_RUN)
    shell.unit = 'disabled\n'
    await h1.refuses(
      DRY_RUN,
      /h2 cannot be rebooted: its Docker does not start at boot.*\n.*on h2, run: systemctl enable docker/,
    )
    shell.unit = 'masked\n'
    await h1.refuses(DRY_RUN, /run: systemctl unmask docker && systemctl enable docker/)
    shell.program = ''
    await h1.refuses(DRY_RUN, /h2 cannot be rebooted: it has no program stand-in/)
  })

  test('asks systemd only about a docker.service that runs', (t) => {
    const PATH = mkdtempSync(join(tmpdir(), 'systemctl-'))
    t.after(() => rmSync(PATH, { recursive: true }))
    const script = new URL(
      '../../../../src/operations/hosts/reboot/read-docker-unit.sh',
      import.meta.url,
    )
    const read = (ACTIVE: string) =>
      `${execFileSync('/bin/sh', [fileURLToPath(script)], { env: { PATH, ACTIVE } })}`
    assert.equal(read('0'), '')
    const systemctl = '#!/bin/sh\n[ "$1" = is-active ] && exit "$ACTIVE"\necho disabled\nexit 1\n'
    writeFileSync(join(PATH, 'systemctl'), systemctl, { mode: 0o755 })
    assert.deepEqual([read('0'), read('3')], ['disabled\n', ''])
  })

  test('knows its own machine by the boot, or by a local socket to the gateway', async (t) => {
    const { actions, shell, context } = await openCluster(t)
    assert.equal(await actions.isOwnMachine('h1', true), false)
    context.env.DOCKER_HOST = 'unix:///nowhere/docker.sock'
    assert.equal(await actions.isOwnMachine('h1', true), true)
    assert.equal(await actions.isOwnMachine('h2', false), false)
    shell.boot = toBootFiles(`${await readOwnBootId()}`)
    assert.equal(await actions.isOwnMachine('h2', false), true)
  })

  test('fails if the host does not tell its boot', async (t) => {
    const { actions, shell } = await openCluster(t)
    assert.equal((await actions.inspectHost('h2')).boot, `${KERNEL}/7`)
    shell.boot = ''
    await assert.rejects(actions.inspectHost('h2'), /h2 does not tell when it has booted/)
  })
})

test('the reboot command fails by its exit code, and not by a connection that ends', async (t) => {
  const { actions, shell, helpers } = await openCluster(t)
  await actions.sendReboot('h1', 'stand-in')
  shell.reboot = 'denied\n\nexit=1'
  await assert.rejects(actions.sendReboot('h1', 'stand-in'), /of h1 exited with code 1: denied/)
  helpers.run = () => Promise.reject(new Error('connection reset'))
  await actions.sendReboot('h1', 'stand-in')
})

test('a stop or start is for the named replicas of that host, and fails with them', async (t) => {
  const { actions, view, routes } = await openCluster(t)
  const status = { state: 'starting', warnings: [] }
  view['replicas'] = [
    replica('db', { host: 'h2', status }),
    replica('db', { number: 2, status }),
    replica('web', { host: 'h2', status }),
  ]
  const asked: string[] = []
  routes['/v1/projects/shop/replicas'] = ({ self, action, replicas }) => {
    asked.push(`${self} ${action} ${JSON.stringify(replicas)}`)
    throw new Error('not now')
  }
  const names = ['shop/db.1', 'shop/db.2']
  await assert.rejects(actions.stopReplicas('h2', names), /not now/)
  await assert.rejects(actions.startReplicas('h2', names, 1_000), /not now/)
  const db = '[{"service":"db","number":1}]'
  assert.deepEqual(asked, [`h2 shutdown ${db}`, `h2 start ${db}`])
})
