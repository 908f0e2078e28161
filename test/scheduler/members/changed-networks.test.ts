import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { assertRefused, down, network, networkOf, on, withSubnet } from '../addresses/fixtures.ts'
import { db, listServing, NEXT, withMembers } from './fixtures.ts'

const RENUMBERED = withSubnet('10.99.0.0/24')
const OUTAGE = { members: { volumes: ['data'], allows_outage: true } }
const REFUSAL = /network shop_default: .* stops all members of shop\/db at once; .* --allow-outage/

const dbOn = (definition = network(), changes = {}) =>
  db({ networking: on(definition).networking, ...changes })

describe('a change to the network of members', () => {
  for (const [change, changed] of Object.entries({
    subnet: RENUMBERED,
    label: network({ labels: { team: 'shop' } }),
    pool: network({ subnet_pool: '10.64.0.0/12' }),
  }))
    test(`is refused for a new ${change}`, () =>
      assertRefused(withMembers(3, dbOn()), { db: dbOn(changed, NEXT) }, REFUSAL))

  test('is refused when it comes with another service, also after an earlier --allow-outage', () =>
    assertRefused(withMembers(3, dbOn(network(), OUTAGE)), { web: on(RENUMBERED) }, REFUSAL))

  test('is made with --allow-outage', () => {
    const sim = withMembers(3, dbOn())
    sim.up('h1', { db: dbOn(RENUMBERED, { ...NEXT, ...OUTAGE }) })
    sim.run(20_000)
    assert.equal(networkOf(sim).layout.subnet, '10.99.0.0/24')
    assert.equal(listServing(sim).length, 3)
  })

  test('needs no flag for a single member, or after down', () => {
    const [laptop, cluster] = [withMembers(1, dbOn()), withMembers(3, dbOn())]
    down(cluster)
    cluster.run(100)
    for (const sim of [laptop, cluster]) {
      sim.up('h1', { db: dbOn(RENUMBERED, NEXT) })
      sim.run(8_000)
      assert.equal(networkOf(sim).layout.subnet, '10.99.0.0/24')
    }
  })

  test('is not seen in an update that keeps the network', () => {
    const sim = withMembers(3, dbOn())
    sim.up('h1', { db: dbOn(network(), NEXT), web: on() })
    sim.run(30_000)
    assert.equal(listServing(sim).length, 3)
  })
})
