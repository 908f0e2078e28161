// @test tier=proof needs=docker,ansible

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../../scripts/setup/paths.ts'
import { tryRun } from '../../../scripts/setup/run.ts'
import { type BareHost, openBareHost } from '../../support/ansible/bare-host.ts'
import { type ControlMachine, startControlMachine } from '../../support/ansible/control-machine.ts'
import { inventory, parseChangeCounts } from '../../support/ansible/inventory.ts'
import { TEST_LABEL } from '../../support/docker.ts'
import { untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { programOnTerminal } from '../../support/terminal.ts'

const INSTALL = 'cd deploy && ansible-playbook docker.yml'

/** Holds the lock of apt's lists, as cloud-init does on a new server, until `RELEASE_APT` runs. */
const HOLD_APT = `perl -e '$0 = "first-boot"; open(my $file, ">", "/var/lib/apt/lists/lock") or die;
fcntl($file, 6, my $lock = pack("s x30", 1)) or die; open(my $mark, ">", "/run/holding");
sleep 1 while -e "/run/holding"' </dev/null >/dev/null 2>&1 &
until [ -e /run/holding ]; do sleep 0.1; done`
const RELEASE_APT = 'rm /run/holding'

const readCgroups = (): string => readFileSync('/proc/self/cgroup', 'utf8')

describe('installing Docker on a bare host', { skip: noLab() }, () => {
  let host: BareHost
  let controlMachine: ControlMachine
  const cgroups = readCgroups()

  before(async () => {
    host = await openBareHost()
    controlMachine = await startControlMachine(host.network, host)
    const hosts = { bare: { ansible_host: host.address } }
    await controlMachine.write('deploy/hosts', inventory(hosts, { docker_user: 'games' }))
  })
  after(async () => {
    await controlMachine?.close()
    await host?.close()
  })

  test('uses playbooks that pass ansible-lint', async () => {
    const { code, stdout } = await controlMachine.run('cd deploy && ansible-lint')
    assert.equal(code, 0, stdout)
  })

  test('names a host that cannot reach the package archive, with a hint', async () => {
    await host.setInternetAccess(false)
    const { code, stdout } = await controlMachine.run(INSTALL)
    await host.setInternetAccess(true)
    assert.notEqual(code, 0)
    assert.match(stdout.replace(/\s+/g, ' '), /bare: .*let the host reach its package archive, or/)
  })

  test('installs Docker, and Python for Ansible, from the distribution, once apt is free', async () => {
    await host.exec(HOLD_APT)
    const installation = controlMachine.run(
      `export PYTHONUNBUFFERED=1; ${INSTALL} >/tmp/log; status=$?; cat /tmp/log; exit $status`,
    )
    await untilMatch(
      async () => (await controlMachine.run('cat /tmp/log')).stdout,
      /RETRYING.* apt is busy/,
    ).finally(() => host.exec(RELEASE_APT))
    const { code, stdout } = await installation
    assert.equal(code, 0, stdout.slice(-3000))
    assert.match(await host.exec('docker version --format "{{.Server.Version}}"'), /^\d+\.\d+/)
    assert.match(await host.exec('id games'), /\(docker\)/)
  })

  test('adds no cgroup hierarchy to the kernel that it shares with other tests', () => {
    assert.equal(readCgroups(), cgroups)
  })

  test('changes nothing on a second run', async () => {
    const { code, stdout } = await controlMachine.run(INSTALL)
    assert.equal(code, 0, stdout.slice(-3000))
    assert.deepEqual(parseChangeCounts(stdout), { bare: 0 })
  })
})

describe('host add --new on a bare host, from a machine without Docker', { skip: noLab() }, () => {
  let host: BareHost

  /** The base image cannot be pulled, so the command ends at its first use of the new engine. */
  const dockerArgs = (...flags: string[]): string[] => [
    ...['run', '--rm', '--label', `${TEST_LABEL}=bare`, ...flags],
    ...['-v', `${ROOT}:/package:ro`, '-v', `${host.key}:/key:ro`],
    ...['-e', 'SERFNODE_BASE=127.0.0.1:1/debian', '--entrypoint', 'node', IMAGE],
    ...['/package/dist/cli.cjs', 'host', 'add', '--new', 'shop', host.address, '--key', '/key'],
  ]

  before(async () => {
    host = await openBareHost('bridge')
  })
  after(() => host?.close())

  test('installs nothing without a terminal, and names --docker', async () => {
    const { stderr } = await tryRun('docker', [...dockerArgs(), '--accept-new'], {
      timeoutMs: 180_000,
    })
    assert.match(stderr, /error: Docker is missing on .*\n.* with --docker/)
    await assert.rejects(host.exec('command -v docker'))
  })

  test('lets ssh ask about the host key, offers Docker, waits for apt, and installs it', async () => {
    await host.exec(HOLD_APT)
    const terminal = programOnTerminal(['docker', ...dockerArgs('-it')], { columns: 100, rows: 24 })
    for (const question of [/\(yes\/no/, /Set up Docker there/]) {
      await untilMatch(terminal.output, question)
      terminal.type('yes\n')
    }
    await untilMatch(terminal.output, /waiting for first-boot \(process \d+\), which is using apt/)
    await host.exec(RELEASE_APT)
    await terminal.ended
    assert.match(await host.exec('git --version'), /^git version/)
    assert.match(terminal.output(), /Docker is installed.*get its base image/s)
    assert.match(await host.exec('docker version --format "{{.Server.Version}}"'), /^\d+\.\d+/)
  })
})
