// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { snippet } from '../../support/docs.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { printOnFailure } from '../../support/failure-logs.ts'
import { commandOn, signalCommand, spawnCommand } from '../../support/lab/command.ts'
import { type DatabaseApp, openDatabaseApp, readPlacement } from '../../support/lab/database-app.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type LabReboots, REBOOT_FLAGS, serveReboots } from '../../support/lab/reboots.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { SHOP_FILE, serving } from '../../support/lab/shop.ts'
import { installSshKey, openSsh, startSshd } from '../../support/lab/ssh.ts'
import { keepLatestCopy } from '../data/steps.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv' }
const REBOOT = ['host', 'reboot', ...REBOOT_FLAGS]

describe('a laptop reboots three hosts, under writers', { skip: noLab() }, () => {
  let app: DatabaseApp
  let file: object
  let laptop: LabHost
  let reboots: LabReboots
  let boot: (host: LabHost) => Promise<void>
  let stopPrinting: () => Promise<void>

  const expectCode = async (expected: number, ...argv: string[]): Promise<string> => {
    const { code, stdout, stderr } = await commandOn(laptop, argv, ENV, 900_000)
    assert.equal(code, expected, `serfnode ${argv.join(' ')}: ${stderr}${stdout}`)
    return stderr + stdout
  }
  const serfnode = (...argv: string[]) => expectCode(0, ...argv)
  /** Through h3, so that h1 is the first. */
  const rebootTwo = (flags: readonly string[]): string[] => {
    const gateway = `ssh://root@${app.lab.host('h3').address}`
    return ['-H', gateway, 'host', 'reboot', 'h1', 'h2', '--yes', ...flags]
  }
  const alerts = async (): Promise<string[]> =>
    (await app.receiver.requests('/alerts')).map(({ body }) => JSON.parse(body).title)
  const listHosts = async (): Promise<string[]> =>
    (await readPlacement(app.lab.host('h3'))).hosts.map(({ name, state, labels }) =>
      [name, state, ...Object.keys(labels).filter((key) => key.includes('reboot'))].join(' '),
    )
  const assertNothingLost = async (): Promise<void> => {
    for (const name of ['pg', 'lite'] as const) {
      await app.untilWritten(name)
      const [where = ''] = await app.where(name)
      await app.assertServes(app.lab.host(where), name)
    }
  }

  before(async () => {
    app = await openDatabaseApp(3, ['pg', 'lite'])
    laptop = app.lab.host('h4')
    const ssh = await openSsh(app.lab)
    await installSshKey(laptop, ssh)
    boot = (host) => app.lab.boot(host.name).then(() => startSshd(host, ssh))
    reboots = serveReboots(app.lab, boot)
    stopPrinting = printOnFailure(async () => (await commandOn(laptop, ['ps'], ENV)).stdout)
    // No copy comes by the interval. All data starts on h1.
    const standby = (more: object) => ({ 'x-serfnode': { standby: { every: '6h', ...more } } })
    file = app.file({
      services: {
        web: { ...serving('web'), ports: ['8080:80'], scale: 3 },
        idle: { ...serving('idle'), volumes: ['idle:/data'] },
      },
      volumes: {
        pg: standby({ host: 'h2' }),
        lite: standby({ host: 'h3', failover: { max_loss: '12h', after: '30s' } }),
        idle: {},
      },
    })
    await serfnode('host', 'add', '--new', 'shop', app.lab.host('h1').address)
    await serfnode('context', 'use', 'shop')
    await laptop.write(SHOP_FILE, JSON.stringify(file))
    await serfnode('up', '-f', SHOP_FILE)
    await serfnode('stop', 'shop/idle')
  })
  after(async () => {
    await stopPrinting?.()
    await reboots?.close().finally(app.lab.close)
  })

  test('the only host reboots, and the command waits for it', async () => {
    const output = await serfnode(...REBOOT, '--yes')
    assert.match(output, /shop\/web pauses until the host is back, since no other host runs it/)
    assert.match(output, /shop\/pg pauses until the host is back, and has no standby copy/)
    assert.deepEqual(reboots.seen.splice(0), ['h1'])
    await assertNothingLost()
  })

  test('two more hosts join, and get the copies', async () => {
    const alerting = { alerts: { webhook: `${app.receiver.url}/alerts` } }
    await serfnode('host', 'add', ...app.hosts.slice(1).map(({ address }) => address))
    await eventually(() => serfnode(...REBOOT, '--dry-run'), { every: 2_000 })
    await untilMatch(() => serfnode('ps'), /shop_lite: standby copy on h3, (?!.*would not)/)
    await laptop.write(SHOP_FILE, JSON.stringify({ ...file, 'x-serfnode': alerting }))
    await serfnode('up', '-f', SHOP_FILE, 'web')
  })

  test('it says which services will pause, and does nothing without consent', async () => {
    const plan = await expectCode(2, ...REBOOT)
    const documented = snippet('operate/reboot.md', 'Reboot the hosts in turn', 'text')
    for (const line of documented.trim().split('\n'))
      assert.ok(plan.includes(line.replace('/db', '/pg').replace('/queue', '/lite')), plan)
    assert.doesNotMatch(plan, /idle|web|this command runs there/)
    assert.match(plan, /to confirm: serfnode host reboot --command 'touch \S+' --yes/)
    assert.match(
      await expectCode(1, 'host', 'reboot', '--command', 'no-such-program', '--yes'),
      /h\d cannot be rebooted: it has no program no-such-program/,
    )
    const { stdout } = await commandOn(app.lab.host('h2'), [...REBOOT, '--dry-run'], ENV)
    assert.match(stdout, /3\. h2\n +this command runs there, and ends with it/)
    assert.deepEqual([reboots.seen, await listHosts()], [[], ['h1 up', 'h2 up', 'h3 up']])
  })

  test('all three reboot, without a lost row or an alert, and what was stopped stays so', async () => {
    const output = await serfnode(...REBOOT, '--yes')
    assert.deepEqual(reboots.seen, ['h2', 'h3', 'h1'])
    assert.match(output, /stopping shop\/pg\.1\n(.*\n)*copied shop_pg to h2\n/)
    assert.deepEqual(await Promise.all(['pg', 'lite', 'idle'].map(app.where)), [['h1'], ['h3'], []])
    await assertNothingLost()
    assert.deepEqual(await listHosts(), ['h1 up', 'h2 up', 'h3 up'])
    for (const host of app.hosts) assert.ok(await host.docker('ps', '-qf', 'name=shop-web'))
    assert.deepEqual(await alerts(), [])
  })

  test('a reboot command that fails ends the pause at once', async () => {
    const failing = ['--command', 'echo not now; exit 3']
    const output = await expectCode(1, 'host', 'reboot', 'h1', '--yes', ...failing)
    assert.match(output, /h1 is in service\n.*\nerror: .* of h1 exited with code 3: not now/)
    await app.untilWritten('pg')
  })

  test('after Ctrl-C, --cancel starts the services, and keeps the drain of a user', async () => {
    await serfnode('host', 'drain', 'h1')
    const argv = ['host', 'reboot', 'h1', '--yes', '--command', 'true']
    const command = await spawnCommand(laptop, argv, ENV)
    let output = ''
    command.stderr.on('data', (text) => {
      output += text
    })
    await untilMatch(() => output, /h1 has not shut down yet/)
    await signalCommand(command, 'SIGINT')
    await untilMatch(() => output, /without a reboot: serfnode host reboot --cancel/)
    assert.match(await serfnode('host', 'reboot', '--cancel'), /h1 is back in service/)
    await app.untilWritten('pg')
    assert.deepEqual(await listHosts(), ['h1 drained', 'h2 up', 'h3 up'])
    await serfnode('host', 'undrain', 'h1')
  })

  test('on a host it ends with that host, and says so; repeated there, it ends the pause', async () => {
    const h1 = app.lab.host('h1')
    await eventually(() => serfnode(...REBOOT, '--dry-run'), { every: 2_000 })
    reboots.seen.length = 0
    const { stderr } = await commandOn(h1, [...REBOOT, 'h1', '--yes'], ENV)
    assert.match(stderr, /this machine reboots now; when it is back, repeat this command/)
    await untilEqual(() => reboots.seen, ['h1'])
    await eventually(() => h1.docker('exec', 'serfnode-host', 'serfnode', 'status'), {
      every: 1_000,
    })
    const repeated = await commandOn(h1, [...REBOOT, 'h1', '--yes'], ENV)
    assert.equal(repeated.code, 0, repeated.stderr)
    await app.untilWritten('pg')
    assert.deepEqual([reboots.seen, await alerts()], [['h1'], []])
  })

  test('a host that stays off stops the command and alerts, and its copy has every row', async () => {
    reboots.seen.length = 0
    reboots.staysOff.add('h1')
    await eventually(() => serfnode(...REBOOT, '--dry-run'), { every: 2_000 })
    const output = await expectCode(1, ...rebootTwo(REBOOT_FLAGS), '--timeout', '100s')
    // The blocked failover of `lite` would have been sent after 90 s.
    assert.deepEqual(await alerts(), [])
    assert.match(output, /h1 is not finished: it stays drained, with shop\/pg\.1 stopped/)
    assert.match(output, /not rebooted yet: h2/)
    assert.match(output, /h1 has not rebooted in time: h1 is away/)
    assert.deepEqual(reboots.seen, ['h1'])
    await keepLatestCopy(app, app.lab.host('h2'), 'pg').check(Date.now())
    await untilMatch(async () => (await alerts()).join('\n'), /^(the node of )?h1 is/m)
  })

  test('the repeated command finishes, and reboots no host again', async () => {
    await boot(app.lab.host('h1'))
    await untilMatch(() => serfnode('alerts'), /the reboot of h1 is not finished/)
    assert.match(await expectCode(1, ...rebootTwo(['--command', 'false'])), /h1 is rebooted/)
    const output = await serfnode(...rebootTwo(REBOOT_FLAGS))
    assert.match(output, /h1 was rebooted by an earlier command/)
    await assertNothingLost()
    assert.deepEqual(reboots.seen, ['h1', 'h2'])
    await untilEqual(listHosts, ['h1 up', 'h2 up', 'h3 up'])
  })
})
