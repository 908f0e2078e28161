import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DAY_MS } from '../../../src/lib/time.ts'
import { HOUR_MS } from '../../../src/policies/certificates/limits.ts'
import { requestOrders } from '../../../src/policies/certificates/request-orders.ts'
import type { OrderFailure } from '../../../src/scheduler/ingress/certificate-records.ts'
import { getRecord, putRecord } from '../../../src/scheduler/records/define-record.ts'
import { orderFailureCodec } from '../../../src/scheduler/records/kinds.ts'
import { SHOP, simulateCertificates } from './simulated-certificates.ts'

const MINUTE_MS = 60_000

/** The first order has failed. */
const failing = (retryAfterMs?: number) => {
  const sim = simulateCertificates()
  sim.authority.refuse = () => ({ reason: 'wrong DNS', retryAfterMs })
  sim.deploy()
  sim.run(5_000)
  const stored = () => getRecord(sim.host('h1').table, orderFailureCodec, SHOP)!
  return {
    ...sim,
    stored,
    edit: (changes: Partial<OrderFailure>) => {
      sim.on('h1', (table) =>
        putRecord(table, orderFailureCodec, SHOP, { ...stored(), ...changes }),
      )
      sim.run(1_000)
    },
    request: (id = 'h1', services = ['web'], project = 'shop') =>
      sim.on(id, (table) => requestOrders(table, sim.host(id).view!.state, { project, services })),
    /** Minutes since the first attempt. */
    minutes: () => sim.attempts.map(({ at }) => (at - sim.attempts[0]!.at) / MINUTE_MS),
  }
}

describe('an up after a failed order', () => {
  test('gets the certificate from another host, in the middle of a pause of an hour', () => {
    const sim = failing()
    for (const minutes of [1, 5, 15, 45, 60, 10]) sim.skip(minutes * MINUTE_MS)
    assert.equal(sim.status().failure?.count, 6)
    sim.authority.refuse = () => undefined
    sim.request('h2')
    assert.equal(sim.status('h2').failure?.retry, 'running')
    sim.run(1_000)
    assert.equal(sim.status('h2').failure?.retry, 'running')
    sim.run(5_000)
    assert.deepEqual([sim.status('h2').state, sim.orderers().slice(6)], ['valid', ['h1']])
  })

  test('ends with the new failure, and leaves the names of other services alone', () => {
    const sim = failing()
    sim.request('h1', ['api'])
    sim.request('h1', ['web'], 'blog')
    sim.run(5_000)
    assert.equal(sim.attempts.length, 1)
    sim.request()
    sim.run(5_000)
    assert.deepEqual([sim.status().failure?.count, sim.status().failure?.retry], [2, undefined])
  })

  test('adds no order to one in progress', () => {
    const sim = failing()
    sim.request()
    sim.run(1_000)
    sim.request('h3')
    assert.equal(getRecord(sim.host('h3').table, orderFailureCodec, SHOP)?.requestedFor, undefined)
  })

  test('says when the limit allows the next, which the hosts then make by themselves', () => {
    const sim = failing()
    for (let round = 0; round < 3; round++) {
      sim.request()
      sim.run(5_000)
    }
    const { retry, retryAt } = sim.status().failure!
    assert.deepEqual([retry, sim.attempts.length], ['waiting', 3])
    assert.ok(retryAt < sim.stored().retryAt)
    sim.skip(retryAt - sim.host('h1').table.now() - 6_000)
    assert.equal(sim.attempts.length, 3)
    sim.run(3_000)
    assert.equal(sim.attempts.length, 4)
  })

  for (const hasOldHost of [false, true])
    test(`in a loop makes five in an hour at most${hasOldHost ? ', also if a host drops the history' : ', and one in half an hour at least'}`, () => {
      const sim = failing()
      for (let round = 0; round < 200; round++) {
        // A host of 1.9 orders only at `retryAt`, and writes neither of the later fields.
        const isOldHostsTurn = hasOldHost && [2, 4].includes(sim.stored().count)
        if (!isOldHostsTurn) sim.request(`h${(round % 3) + 1}`)
        const before = sim.attempts.length
        sim.run(5_000)
        sim.skip(50_000)
        if (isOldHostsTurn && sim.attempts.length > before) sim.edit({ earlier: undefined })
      }
      const times = sim.minutes()
      assert.ok(times.length > 10, String(times))
      for (const [index, at] of times.entries()) {
        assert.ok(!(times[index + 5]! - at <= 60), String(times))
        assert.ok(hasOldHost || !(times[index + 1]! - at > 32), String(times))
      }
    })

  test('is repeated at once if a host of 1.9 has made the last of many', () => {
    const sim = failing()
    sim.edit({ count: 40, earlier: undefined, retryAt: sim.stored().at + HOUR_MS })
    sim.request()
    assert.equal(sim.stored().retryAt, sim.stored().at + HOUR_MS)
    sim.run(5_000)
    assert.equal(sim.attempts.length, 2)
  })

  test('obeys Retry-After', () => {
    const sim = failing(DAY_MS)
    sim.request()
    sim.skip(23 * HOUR_MS)
    const { retry, retryAt, at } = sim.status().failure!
    assert.deepEqual([sim.attempts.length, retry, retryAt - at], [1, 'waiting', DAY_MS])
  })

  test('stops short of the 1,152 failures at which the authority pauses the name', () => {
    const sim = failing()
    sim.edit({ count: 999, earlier: undefined, retryAt: sim.stored().at + DAY_MS })
    for (let round = 0; round < 3; round++) {
      sim.request()
      sim.skip(HOUR_MS)
    }
    assert.equal(sim.stored().count, 1_000)
  })

  test('waits for the order that its corrected settings cause', () => {
    const sim = failing()
    sim.edit({ count: 1_000, retryAt: sim.stored().at + DAY_MS })
    sim.set('acme_email', 'ops@example.com')
    sim.request()
    assert.equal(sim.status().failure?.retry, 'running')
  })
})
