import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DAY_MS } from '../../../src/lib/time.ts'
import { failurePauseMs, HOUR_MS } from '../../../src/policies/certificates/limits.ts'
import { down } from '../simulated-policies.ts'
import { SHOP, simulateCertificates } from './simulated-certificates.ts'

const failing = (retryAfterMs?: number, hosts = 3) => {
  const sim = simulateCertificates({ hosts })
  sim.authority.refuse = () => ({ reason: 'wrong DNS', retryAfterMs })
  return sim
}

const manyNames = (length: number) => Array.from({ length }, (_, at) => `n${at}.example.com`)

describe('failing orders', () => {
  test('stay below five an hour, and below 1,152 in a row with one forgiven a day', () => {
    const times = [0]
    while (times.length < 5_000) times.push(times.at(-1)! + failurePauseMs(times.length))
    assert.equal(
      times.findIndex(
        (at, index) => times[index + 4]! - at <= HOUR_MS || index - at / DAY_MS > 1_152,
      ),
      -1,
    )
  })

  test('go from host to host, and their pauses outlast the route', () => {
    const sim = failing()
    for (let round = 0; round < 20; round++) {
      sim.deploy()
      sim.run(10_000)
      down(sim)
      sim.skip(165_000)
    }
    assert.deepEqual(sim.orderers(), ['h1', 'h2', 'h3', 'h1'])
    sim.skip(HOUR_MS)
    assert.deepEqual(sim.storedKinds(), [])
  })

  test('include those in which the agent crashes', () => {
    const sim = simulateCertificates({ hosts: 1 })
    sim.authority.answersInMs = HOUR_MS
    sim.deploy()
    for (let round = 0; round < 60; round++) {
      sim.host('h1').boot(sim.host('h1').table.all())
      sim.skip(55_000)
    }
    assert.deepEqual(
      [sim.attempts.length, sim.status().failure?.reason],
      [4, 'the order on h1 was interrupted'],
    )
  })

  test('keep their steps for the other hosts to show', () => {
    const sim = simulateCertificates({ hosts: 3 })
    const steps = [{ text: 'run', command: 'serfnode host set acme_ca=FILE' }]
    sim.authority.refuse = () => ({ reason: 'no trust', steps })
    sim.deploy()
    sim.run(60_000)
    assert.deepEqual(sim.status().failure?.steps, steps)
  })

  test('are repeated at once with corrected settings', () => {
    const sim = failing()
    sim.deploy()
    sim.run(60_000)
    sim.set('acme_email', 'ops@example.com')
    sim.run(60_000)
    assert.equal(sim.status().failure?.count, 3)
  })

  test('obey Retry-After, even with other settings', () => {
    const sim = failing(DAY_MS)
    sim.deploy()
    sim.run(5_000)
    sim.set('acme_email', 'ops@example.com')
    sim.skip(23 * HOUR_MS)
    assert.equal(sim.attempts.length, 1)
    sim.skip(HOUR_MS)
    assert.equal(sim.attempts.length, 2)
  })

  test('slow the other names down after a rate limit', () => {
    const sim = failing(DAY_MS)
    sim.deploy(manyNames(20))
    sim.run(150_000)
    assert.equal(sim.attempts.length, 4 + 2)
  })

  test('of a host whose clock is a day ahead do not hold the others back', () => {
    const sim = failing()
    sim.host('h1').skewMs = DAY_MS
    sim.deploy()
    sim.run(5_000)
    sim.host('h1').kill()
    sim.run(100_000)
    assert.deepEqual(sim.orderers(), ['h1', 'h2'])
  })

  test('of 200 names use up the burst, then come once a minute, and a new name goes first', () => {
    const sim = failing()
    sim.deploy(manyNames(200))
    sim.run(330_000)
    assert.deepEqual(
      [new Set(sim.attempts.slice(0, 200).map(({ name }) => name)).size, sim.attempts.length],
      [200, 205],
    )
    sim.deploy([...manyNames(200), SHOP])
    sim.run(60_000)
    assert.equal(sim.attempts.at(-1)?.name, SHOP)
  })
})
