// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, serving, untilSettled, up } from '../../support/lab/shop.ts'

const SECRET = 'T0PSECRET'

const script = (text: string) => ({
  ...serving(''),
  expose: [],
  init: true,
  entrypoint: ['bash', '-ec', text.replaceAll('$', '$$$$')],
})

describe('three hosts with alerts and scheduled jobs', { skip: noLab() }, () => {
  let lab: Lab
  let receiver: LabReceiver
  /** In the order in which they send alerts. */
  let [first, second, third] = [] as unknown as [LabHost, LabHost, LabHost]

  /** Reports each run to the receiver. */
  const counted = (name: string, on_cut: string) => ({
    ...script(`exec 3<>/dev/tcp/${new URL(receiver.url).host.replace(':', '/')}
      printf "GET /${name}/$SERFNODE_SCHEDULED_AT HTTP/1.0\\r\\n\\r\\n" >&3; read -r <&3; echo counted`),
    'x-serfnode': { schedule: '*/6 * * * * *', on_cut },
  })
  const deploy = (services: object) =>
    up(first, {
      'x-serfnode': {
        alerts: {
          webhook: `${receiver.url}/hook/${SECRET}`,
          slack: `${receiver.url}/silent/${SECRET}`,
          heartbeat: `${receiver.url}/beat`,
          heartbeat_interval: '3s',
          resolve_after: '3s',
        },
      },
      services,
      volumes: { data: {} },
    })
  /** `STATUS TITLE` of each message about this subject. */
  const messages = async (subject: RegExp): Promise<string[]> =>
    (await receiver.requests('/hook'))
      .map(({ body }) => JSON.parse(body))
      .filter(({ summary }) => subject.test(summary))
      .map(({ status, title }) => `${status} ${title}`)
  const statuses = async (subject: RegExp) =>
    (await messages(subject)).map((line) => line.split(' ')[0])
  /** Waits for a further request, and returns the host that has made it. */
  const untilNext = (name: string, hosts = [first, second, third]): Promise<LabHost> => {
    const since = Date.now()
    return eventually(
      async () => {
        const sources = (await receiver.requests(`/${name}`)).flatMap(({ at, from }) =>
          at > since ? from : [],
        )
        return (
          hosts.find(({ address }) => sources.includes(address)) ??
          assert.fail(`no request for ${name}`)
        )
      },
      { every: 500 },
    )
  }
  const repeatedRuns = async (name: string): Promise<string[]> =>
    (await receiver.requests(`/${name}`))
      .map(({ path }) => path)
      .filter((path, index, all) => all.indexOf(path) < index)
  const except = (host: LabHost) => [first, second, third].filter((other) => other !== host)

  before(async () => {
    lab = await openLab({ hosts: 4 })
    receiver = await startReceiver(lab.host('h4'))
    await run(lab.host('h1'), 'host', 'set', 'metrics_publish=9380')
    await joinHosts(lab.host('h1'), [lab.host('h2'), lab.host('h3')])
    const { hosts } = await untilSettled(lab.host('h1'), 3)
    ;[first, second, third] = hosts
      .toSorted((a, b) => (a.id < b.id ? -1 : 1))
      .map(({ name }) => lab.host(name)) as [LabHost, LabHost, LabHost]
  })
  after(() => lab?.close())

  test('up schedules a job without running it, and jobs run gives its output and exit code', async () => {
    const yearly = (text: string, more = {}) => ({
      ...script(text),
      'x-serfnode': { schedule: { cron: '0 0 29 2 *', timezone: 'Asia/Tokyo', ...more } },
    })
    await deploy({
      db: { ...serving('db'), volumes: ['data:/data'] },
      worker: {
        ...script('until [ -e /tmp/crash ]; do sleep 0.5; done; echo "<b>no</b> queue"; exit 1'),
        restart: 'always',
      },
      broken: yearly('echo first; echo second; exit 3'),
      endless: yearly('trap "exit 0" TERM; echo busy; sleep 600 & wait', { timeout: '8s' }),
    })
    assert.doesNotMatch(
      await untilMatch(() => run(second, 'jobs'), /shop\/broken .*-02-28T15:00:00Z/),
      /STARTED/,
    )
    await eventually(() =>
      Promise.any(
        except(lab.host('h4')).map((host) =>
          host.docker('exec', '-d', 'shop-worker-1', 'touch', '/tmp/crash'),
        ),
      ),
    )

    const { code, stdout } = await commandOn(second, ['jobs', 'run', 'broken'])
    assert.deepEqual([code, stdout], [3, 'first\nsecond\n'])
    await untilMatch(
      () => run(third, 'jobs', 'broken'),
      /failed on h\d after [\d.]+s; exit code 3.*\n {2}first\n {2}second/,
    )
  })

  test('a run that exceeds its time limit is stopped, and has failed', async () => {
    const { code, stderr } = await commandOn(first, ['jobs', 'run', 'endless'])
    assert.match(stderr, /failed on h\d .*exceeded its time limit of 8s/)
    assert.equal(code, 1)
    for (const host of [first, second, third])
      assert.equal(await host.docker('ps', '-q', '--filter', 'name=shop-endless'), '')
  })

  test('a crash loop and a failed job are one alert and one all-clear each, and every view names them', async () => {
    const title = /shop\/worker is in a crash loop/
    for (const command of ['alerts', 'ps', 'status'])
      await untilMatch(() => run(third, command), title)
    const token = await run(first, 'host', 'settings', '--token').catch(() => '')
    assert.match(
      await second.exec([
        'curl',
        '-fsS',
        '--noproxy',
        '*',
        '-H',
        `Authorization: Bearer ${token}`,
        `${second.address}:9380/metrics`,
      ]),
      /^serfnode_problem\{id="service\/shop\/worker",kind="crash-loop",severity="critical",cause=""\} 1$/m,
    )
    await untilEqual(() => statuses(/shop\/worker/), ['firing'])
    await run(
      first,
      'compose',
      '-f',
      '/srv/shop/compose.yaml',
      'down',
      'worker',
      'broken',
      'endless',
    )
    await untilEqual(() => statuses(/shop\/worker/), ['firing', 'resolved'])
    await untilEqual(() => statuses(/shop\/broken/), ['firing', 'resolved'])
  })

  test('a job that keeps failing under a restart policy is an alert until a corrected run succeeds', async () => {
    const backup = (text: string) => ({
      ...script(text),
      restart: 'unless-stopped',
      'x-serfnode': { schedule: '0 0 29 2 *' },
    })
    await deploy({ backup: backup('echo wrong password; exit 1') })
    await untilMatch(() => run(second, 'jobs', 'backup'), /\(in /)
    await run(second, 'jobs', 'run', '--detach', 'backup')
    await untilEqual(() => statuses(/shop\/backup/), ['firing'])
    await untilMatch(() => run(third, 'jobs'), /shop\/backup .* retrying .*wrong password/s)
    await untilMatch(() => run(third, 'ps'), /crash-loop.*the job shop\/backup has failed/s)

    await deploy({ backup: backup('echo saved') })
    assert.match(await run(second, 'jobs', 'run', 'backup'), /saved/)
    await untilEqual(() => statuses(/shop\/backup/), ['firing', 'resolved'])
    await untilMatch(
      () => run(third, 'jobs', 'backup'),
      /succeeded on .* failed on .*until the next run was due.*wrong password/s,
    )
  })

  test('alerts test names the receiver that fails, and nothing shows a URL', async () => {
    const { code, stdout } = await commandOn(second, ['alerts', 'test'])
    assert.equal(code, 1)
    assert.match(
      stdout,
      /^webhook at [\d.:]+ \(shop\): sent\nslack at .*: it did not answer in time\nheartbeat .*: sent/,
    )
    assert.deepEqual(await statuses(/arrive here/), ['test'])
    const log = await first.exec(['sh', '-c', 'docker logs serfnode-host 2>&1'])
    assert.match(log, /could not send an alert/)
    assert.ok(![stdout, log, await run(first, 'alerts', '--json')].join().includes(SECRET))
  })

  test('when the host that sends alerts and runs the jobs loses power, others do both', async () => {
    for (const { name } of except(first)) await run(first, 'host', 'drain', name)
    await deploy({ tick: counted('tick', 'both'), once: counted('once', 'majority') })
    await Promise.all([
      untilNext('tick', [first]),
      untilNext('once', [first]),
      untilNext('beat', [first]),
    ])
    for (const { name } of except(first)) await run(first, 'host', 'undrain', name)
    await untilSettled(second, 3, 'db')

    await lab.kill(first.name)
    await Promise.all(['tick', 'once', 'beat'].map((name) => untilNext(name, except(first))))
    const lost = new RegExp(`${first.name} is lost`)
    await untilMatch(
      async () => (await messages(lost)).join('\n'),
      /^firing h\d is lost, so shop\/db is down.*$/,
    )
    await lab.boot(first.name)
    await untilEqual(() => statuses(lost), ['firing', 'resolved'])
    assert.deepEqual(await messages(/shop\/db/), [])
    assert.deepEqual(await repeatedRuns('once'), [])
    assert.deepEqual(await repeatedRuns('tick'), [])
  })

  test('in a partition both sides alert and run a job, unless that asks for a majority', async () => {
    await untilSettled(first, 3, 'db')
    const alone = await untilNext('once')
    await lab.split(
      [alone.name],
      except(alone).map(({ name }) => name),
    )
    await untilNext('once', except(alone))
    await Promise.all([untilNext('tick', [alone]), untilNext('tick', except(alone))])
    await lab.heal()
    await untilEqual(() => statuses(new RegExp(`${alone.name} is cut off`)), ['firing', 'resolved'])
    await untilEqual(() => statuses(new RegExp(`${alone.name} is lost`)), ['firing', 'resolved'])

    const repeated = await repeatedRuns('tick')
    for (let round = 0; round < 2; round++)
      await Promise.all([untilNext('tick'), untilNext('once')])
    assert.deepEqual(await repeatedRuns('tick'), repeated)
    assert.deepEqual(await repeatedRuns('once'), [])
  })
})
