import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { DAY_MS } from '../../../src/lib/time.ts'
import { HOUR_MS } from '../../../src/policies/certificates/limits.ts'
import { PROXY_GRACE_MS } from '../../../src/policies/certificates/plan-orders.ts'
import { readThumbprint } from '../../../src/scheduler/ingress/certificates.ts'
import { findCertificatesEnd } from '../../../src/scheduler/ingress/kept-certificates.ts'
import { readLocalRoot } from '../../../src/scheduler/ingress/local-authority.ts'
import { down, listWrites } from '../simulated-policies.ts'
import { SHOP, simulateCertificates } from './simulated-certificates.ts'

const withCertificate = () => {
  const sim = simulateCertificates()
  sim.deploy()
  sim.run(10_000)
  return sim
}

describe('a certificate', () => {
  test('is ordered once for the cluster, also from a slow authority', () => {
    const sim = simulateCertificates()
    sim.authority.answersInMs = 100_000
    sim.deploy([SHOP], 'h3')
    sim.run(90_000)
    assert.equal(sim.status().state, 'pending')
    sim.run(20_000)
    assert.deepEqual([sim.orderers(), sim.served()], [['h1'], ['chain 1']])
    assert.deepEqual(listWrites(sim, 120_000), [])
  })

  test('is not ordered for http, a local name, or a name with its own', () => {
    const sim = simulateCertificates()
    sim.deploy([SHOP], 'h1', { scheme: 'http' })
    sim.run(5_000)
    sim.deploy([SHOP], 'h1', { certificate: { chain: 'own', key: '' } })
    sim.run(5_000)
    assert.deepEqual(sim.served(), ['own'])
    sim.deploy(['shop.localhost'])
    sim.run(30_000)
    assert.deepEqual([sim.attempts, sim.storedKinds()], [[], ['certificate']])
  })

  for (const fault of [
    { state: 'failed' },
    { state: 'outdated' },
    { thumbprint: 'old' },
  ] as const) {
    test(`waits for a proxy that is ${Object.values(fault)}, but not for ever`, () => {
      const sim = simulateCertificates()
      sim.proxyFaults['h3'] = fault
      sim.deploy()
      sim.run(PROXY_GRACE_MS - 1_000)
      assert.deepEqual(sim.orderers(), [])
      sim.run(5_000)
      assert.deepEqual(sim.orderers(), ['h1'])
    })
  }

  test('is not ordered while no proxy could answer', () => {
    const sim = simulateCertificates({ hosts: 1 })
    sim.proxyFaults['h1'] = { thumbprint: 'old' }
    sim.deploy()
    sim.run(2 * PROXY_GRACE_MS)
    assert.deepEqual(sim.orderers(), [])
  })

  for (const [fate, withinMs] of [
    ['dies', 40_000],
    ['hangs', 220_000],
  ] as const) {
    test(`is ordered by the next host when the first ${fate} in its order`, () => {
      const sim = simulateCertificates()
      sim.deploy()
      sim.run(1_500)
      if (fate === 'dies') sim.host('h1').kill()
      else sim.host('h1').applyPolicies = () => HOUR_MS
      sim.run(withinMs)
      assert.deepEqual([sim.orderers(), sim.served()], [['h1', 'h2'], ['chain 2']])
    })
  }

  test('is the same on all hosts after a partition, and so are the account and the local root', () => {
    const sim = simulateCertificates()
    const countAccounts = () => new Set(sim.hosts.map(({ table }) => readThumbprint(table))).size
    sim.partition({ side: ['h1'] })
    for (const id of ['h1', 'h3']) sim.deploy([SHOP, 'shop.test'], id)
    sim.run(30_000)
    assert.equal(countAccounts(), 2)
    sim.partition({ side: [] })
    sim.run(40_000)
    assert.deepEqual(
      [sim.orderers(), sim.served(), countAccounts()],
      [['h1', 'h2'], ['chain 2'], 1],
    )
    const root = readLocalRoot(sim.host('h3').table)!
    assert.deepEqual(
      sim.served('shop.test').map((chain) => chain?.endsWith(root)),
      [true],
    )
  })

  test("ends the failure of a partition's other side", () => {
    const sim = withCertificate()
    sim.authority.refuse = ({ host }) => (host === 'h1' ? { reason: 'offline' } : undefined)
    sim.partition({ side: ['h1'] })
    sim.skip(60 * DAY_MS)
    sim.run(60_000)
    assert.equal(sim.status().failure?.reason, 'offline')
    sim.partition({ side: [] })
    sim.run(10_000)
    assert.deepEqual([sim.served(), sim.status().failure], [['chain 3'], undefined])
  })

  test('is renewed at two thirds of its lifetime', () => {
    const sim = withCertificate()
    sim.skip(60 * DAY_MS - 60_000)
    assert.deepEqual(sim.served(), ['chain 1'])
    sim.run(90_000)
    assert.deepEqual(sim.served(), ['chain 2'])
  })

  test('is renewed when the authority asks, but neither in a loop nor too late', () => {
    const sim = withCertificate()
    sim.authority.window = { start: 0, end: 1 }
    sim.skip(DAY_MS)
    sim.run(60_000)
    assert.deepEqual(sim.served(), ['chain 2'])
    sim.authority.window = { start: 1e14, end: 2e14 }
    sim.skip(6 * HOUR_MS)
    assert.equal(sim.status().notAfter! - sim.status().renewAt!, 15 * DAY_MS)
  })

  test('is ordered again from another directory, and serves until then', () => {
    const sim = withCertificate()
    sim.set('acme_directory', 'https://ca.test/dir')
    assert.deepEqual(sim.served(), ['chain 1'])
    sim.run(10_000)
    assert.deepEqual(sim.served(), ['chain 2'])
    sim.set('acme_directory')
    sim.run(10_000)
    assert.deepEqual(sim.served(), ['chain 1'])
  })

  test('with an exposed key is replaced, but not through an exposed account', () => {
    const sim = withCertificate()
    Object.assign(sim.secret, { id: 'second', wasReplaced: true })
    sim.skip(HOUR_MS)
    assert.deepEqual(sim.served(), ['chain 1'])
    sim.on('h1', (table) => table.put('acme-account/cluster', undefined))
    sim.run(30_000)
    assert.deepEqual(sim.served(), ['chain 2'])
  })

  test('that cannot be renewed is reported as expiring, and then as expired', () => {
    const sim = withCertificate()
    sim.authority.refuse = () => ({ reason: 'no' })
    for (const state of ['valid', 'expiring', 'expired']) {
      sim.skip(40 * DAY_MS)
      assert.equal(sim.status().state, state)
    }
  })

  test('outlasts down, and goes with the account when it expires', () => {
    const sim = withCertificate()
    const { table } = sim.host('h1')
    down(sim)
    sim.skip(DAY_MS)
    sim.deploy()
    sim.run(30_000)
    assert.deepEqual(sim.served(), ['chain 1'])
    const { notAfter } = sim.status()
    down(sim)
    sim.skip(88 * DAY_MS)
    assert.deepEqual(sim.storedKinds(), ['acme-account', 'acme-budget', 'certificate'])
    assert.equal(Date.parse(findCertificatesEnd(table)!), notAfter)
    sim.skip(DAY_MS)
    assert.deepEqual([sim.storedKinds(), findCertificatesEnd(table)], [[], undefined])
  })
})
