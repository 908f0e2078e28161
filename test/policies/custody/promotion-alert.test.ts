import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setAlertSettings } from '../../../src/policies/alerts/alert-settings.ts'
import { createAlerter } from '../../../src/policies/alerts/alerter.ts'
import { formatAlert, toAlertPayload } from '../../../src/policies/alerts/format-alert.ts'
import { SETTINGS } from '../simulated-alerts.ts'
import { diagnoseView } from '../simulated-policies.ts'
import { lose, promoteDb } from './promoting.ts'
import {
  type CustodySimulation,
  FAILOVER,
  simulateCustody,
  withStandby,
} from './simulated-custody.ts'

const FORMATS = ['webhook', 'slack', 'ntfy'] as const

/** Returns the list that gets the body of each request about a promotion. */
const receivePromotions = (sim: CustodySimulation): string[] => {
  const bodies: string[] = []
  for (const host of sim.hosts) {
    const { table, applyPolicies } = host
    const advance = createAlerter(table)
    host.applyPolicies = (view) => {
      const { now } = sim.time
      const { deliveries, wakeAt } = advance(view, () => diagnoseView(view, table.now()), now)
      for (const { receiver, message, finish } of deliveries) {
        const origin = { cluster: 'default', sender: host.id }
        if (message?.problem.kind === 'promoted')
          bodies.push(formatAlert(receiver.format, toAlertPayload(message, origin)).body)
        finish(undefined, now)
      }
      return Math.min(applyPolicies(view), wakeAt - now)
    }
  }
  const destinations = FORMATS.map((format) => ({ format, url: 'https://example.com/hook' }))
  sim.on('h1', (table) => setAlertSettings(table, 'shop', { ...SETTINGS, destinations }))
  return bodies
}

describe('each kind of receiver hears once what was lost, and where it is,', () => {
  for (const [cause, hosts] of [
    ['promote', 2],
    ['promote', 3],
    ['a failover', 3],
  ] as const)
    test(`after ${cause} on ${hosts} hosts`, async () => {
      const isManual = cause === 'promote'
      const db = withStandby(isManual ? {} : { failover: FAILOVER })
      const sim = await simulateCustody({ db }, { hosts })
      const bodies = receivePromotions(sim)
      await sim.run(2_000)
      const lostAt = sim.host('h1').table.now()
      await lose(sim, 'h1')
      assert.equal(bodies.length, 0)
      if (isManual) await promoteDb(sim)
      await sim.servesOn('h2', 2 * FAILOVER.after)
      await sim.run(60_000)
      assert.equal(bodies.length, FORMATS.length)
      for (const body of bodies) {
        const [, from = '', to = ''] =
          /promoted on h2.*written between (\S+Z) and (\S+Z); that is only in data on h1/s.exec(
            body,
          ) ?? []
        assert.ok(Date.parse(from) <= lostAt && lostAt < Date.parse(to), body)
      }
    })
})
