// What commands and alerts say of a standby copy while the host of its database is lost.
import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { setAlertSettings } from '../../../src/policies/alerts/alert-settings.ts'
import { createAlerter } from '../../../src/policies/alerts/alerter.ts'
import { formatAlert, toAlertPayload } from '../../../src/policies/alerts/format-alert.ts'
import { toCustodyView } from '../../../src/views/custody-view.ts'
import { lose } from '../../policies/custody/promoting.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withStandby,
} from '../../policies/custody/simulated-custody.ts'
import { SETTINGS } from '../../policies/simulated-alerts.ts'
import { diagnoseView, drain } from '../../policies/simulated-policies.ts'
import { commandsOn } from './simulated-commands.ts'

const SOON = { ...FAILOVER, after: 30_000 }
const SCHEDULED =
  /^ *unless h1 returns first, the standby copy of shop\/db takes over by itself on h2 at \S+Z \(/

const deploy = (failover = SOON, hosts = 3) =>
  simulateCustody({ db: withStandby({ failover }) }, { hosts })

const linesOf = async (t: TestContext, sim: CustodySimulation, command: string, id = 'h3') =>
  (await (await commandsOn(t, sim, id)).succeed(command)).split('\n')

const takeoverOn = (sim: CustodySimulation, id: string) =>
  diagnoseView(sim.host(id).view!)[0]?.takeovers?.[0]

test('what-if --kill says whether a standby copy would take over', async (t) => {
  const predict = async (sim: CustodySimulation, flags: string) =>
    (await linesOf(t, sim, `what-if ${flags}`)).filter((line) => line.includes('copy')).join()
  const sim = await deploy(SOON, 4)
  assert.match(
    await predict(sim, '--kill h1'),
    /^the standby copy of shop\/db takes over by itself on h2/,
  )
  assert.match(await predict(sim, '--kill h1 --json'), /"takeover": "the standby copy/)
  assert.match(await predict(sim, '--kill h1 --kill h2'), /not take over by itself: h2 is away/)
  assert.match(await predict(sim, '--kill h1 --kill h4'), /not take over .*more than half/)
  assert.equal(await predict(sim, '--kill h4'), '')
  const byHand = await simulateCustody({ db: withStandby({}) }, { hosts: 3 })
  assert.match(await predict(byHand, '--kill h1'), /not take over by itself: it has no failover/)
})

test('advice names the service that shares a volume with a job, whichever sorts first', async () => {
  const db = withStandby({})
  const sim = await simulateCustody(
    { cron: { ...db, is_job: true, replicas: 0 }, db },
    { hosts: 3 },
  )
  const [standby] = toCustodyView(sim.host('h1').view!.state).standbys
  assert.deepEqual(standby?.services, ['shop/db', 'shop/cron'])
})

describe('a failover that is coming', () => {
  test('is the first thing that ps says, on any host, and promote comes before host rm', async (t) => {
    const sim = await deploy()
    await lose(sim, 'h1')
    const [title, takeover = '', ...rest] = await linesOf(t, sim, 'ps --services')
    assert.equal(title, 'critical: h1 is unreachable, so shop/db is down')
    assert.match(takeover, SCHEDULED)
    assert.match(rest.join('\n'), /serfnode promote shop\/db\n.*serfnode host rm h1\n\nHOST/)
  })

  test('happens at the time that was announced, which has not changed meanwhile', async (t) => {
    const sim = await deploy()
    await lose(sim, 'h1')
    const { problems } = JSON.parse((await linesOf(t, sim, 'ps --services --json')).join(''))
    const [{ state, host, at }] = problems[0].takeovers
    assert.deepEqual([state, host], ['scheduled', 'h2'])
    await sim.run(20_000)
    assert.equal(takeoverOn(sim, 'h3')?.at, at)
    await sim.servesOn('h2')
    const lateMs = sim.host('h2').view!.state.custody.handovers[0]!.at - Date.parse(at)
    assert.ok(lateMs >= 0 && lateMs < 2_000, `${lateMs}`)
    assert.deepEqual([takeoverOn(sim, 'h3'), sim.record('h2').failovers], [undefined, undefined])
  })

  test('has the longer delay that the lost host knows', async () => {
    const sim = await deploy(FAILOVER)
    await lose(sim, 'h1')
    const { at } = takeoverOn(sim, 'h3') ?? {}
    sim.up('h2', { db: withStandby({ failover: SOON }) })
    await sim.run(3_000)
    assert.deepEqual([typeof at, takeoverOn(sim, 'h3')?.at], ['string', at])
  })

  test("is not announced before the copy's host has planned it", async () => {
    const sim = await deploy()
    sim.host('h2').applyPolicies = () => Number.POSITIVE_INFINITY
    await lose(sim, 'h1')
    assert.match(`${takeoverOn(sim, 'h3')?.text}`, /^h2 has not said whether/)
  })

  test('comes before the report of what-if, which does not sound as if all were well', async (t) => {
    const sim = await deploy()
    await lose(sim, 'h1')
    const [title = '', takeover = '', headline = ''] = await linesOf(t, sim, 'what-if')
    assert.match(title, /^critical: .* shop\/db is down/)
    assert.match(takeover, SCHEDULED)
    assert.match(headline, /^apart from what is down now, /)
  })
})

describe('ps says that a copy does not take over, and it does not,', () => {
  type Case = {
    reason: RegExp
    isPromotable: boolean
    hosts?: number
    prepare(sim: CustodySimulation): Promise<unknown>
  }
  const withoutFailover = { db: withStandby() }
  const cases: Record<string, Case> = {
    'without failover': {
      reason: /has no failover/,
      isPromotable: true,
      prepare: (sim) => {
        sim.up('h1', withoutFailover)
        return sim.run(5_000).then(() => lose(sim, 'h1'))
      },
    },
    'if failover is removed during the outage': {
      reason: /has no failover/,
      isPromotable: true,
      prepare: (sim) => lose(sim, 'h1').then(() => sim.up('h2', withoutFailover)),
    },
    'if it is too old': {
      reason: /older than max_loss/,
      isPromotable: true,
      prepare: async (sim) => {
        const end = sim.inject('full disk', 'h2')
        await sim.run(2 * SOON.max_loss)
        await lose(sim, 'h1').then(end)
      },
    },
    'with two hosts': {
      reason: /more than half of the hosts/,
      isPromotable: true,
      hosts: 2,
      prepare: (sim) => lose(sim, 'h1'),
    },
    'once the majority is lost too': {
      reason: /too few are up without h1 and h3/,
      isPromotable: false,
      prepare: (sim) => lose(sim, 'h1').then(() => lose(sim, 'h3')),
    },
    'if its host is drained': {
      reason: /drained/,
      isPromotable: false,
      prepare: (sim) => lose(sim, 'h1').then(() => drain(sim as never, 'h2')),
    },
    'if its host is lost after it has announced a time': {
      reason: /h2 is away/,
      isPromotable: false,
      hosts: 5,
      prepare: (sim) => lose(sim, 'h1').then(() => lose(sim, 'h2')),
    },
  }
  for (const [name, { reason, isPromotable, hosts, prepare }] of Object.entries(cases))
    test(name, async (t) => {
      const sim = await deploy(SOON, hosts)
      await prepare(sim)
      await sim.run(2_000)
      const lines = await linesOf(t, sim, 'ps --services', sim.host('h2').isOn ? 'h2' : 'h3')
      assert.match(
        `${lines[1]}`,
        /^ {2}the standby copy of shop\/db does not take over by itself: /,
      )
      assert.match(`${lines[1]}`, reason)
      assert.equal(/^ {2}\w.*: serfnode promote /m.test(lines.join('\n')), isPromotable)
      await sim.run(2 * SOON.after)
      assert.deepEqual(sim.having(), ['h1'])
    })
})

describe('the alert of the lost host', () => {
  /** Returns the list that gets the lines of each message about h1. */
  const receive = (sim: CustodySimulation): string[][] => {
    const messages: string[][] = []
    for (const host of sim.hosts) {
      const { table, applyPolicies } = host
      const advance = createAlerter(table)
      host.applyPolicies = (view) => {
        const { now } = sim.time
        const { deliveries, wakeAt } = advance(view, () => diagnoseView(view, table.now()), now)
        for (const { message, finish } of deliveries) {
          const payload = message && toAlertPayload(message, { cluster: 'c', sender: host.id })
          if (payload?.id === 'host/h1')
            messages.push(formatAlert('ntfy', payload).body.split('\n'))
          if (payload?.status === 'resolved') assert.equal(payload.takeovers, undefined)
          finish(undefined, now)
        }
        return Math.min(applyPolicies(view), wakeAt - now)
      }
    }
    const destinations = [{ format: 'ntfy' as const, url: 'https://example.com/hook' }]
    sim.on('h1', (table) => setAlertSettings(table, 'shop', { ...SETTINGS, destinations }))
    return messages
  }
  const loseDatabase = async () => {
    const sim = await deploy()
    const messages = receive(sim)
    await sim.run(2_000)
    await lose(sim, 'h1')
    await sim.until(() => messages.length > 0)
    return { sim, messages }
  }

  test('says first when the copy takes over, and is sent once', async () => {
    const { sim, messages } = await loseDatabase()
    await sim.run(60_000)
    assert.equal(messages.length, 1)
    assert.match(`${messages[0]?.[1]}`, SCHEDULED)
    sim.boot('h1')
    await sim.until(() => messages.length === 2, 300_000)
  })

  test('is corrected, once, if the promotion fails', async () => {
    const { sim, messages } = await loseDatabase()
    sim.inject('full disk', 'h2')
    await sim.run(120_000)
    assert.equal(messages.length, 2)
    assert.match(`${messages[1]?.[1]}`, /does not take over by itself: .*space.*keeps trying/)
  })
})
