import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { HostState } from '../../src/host/host-state.ts'
import { createHostOneOffs } from '../../src/host/network/host-one-offs.ts'
import type { Routing } from '../../src/runtime/networks/replica-networks.ts'
import type { ObservedReplicas } from '../../src/runtime/replicas/observed-replicas.ts'
import { NET, on } from '../scheduler/addresses/fixtures.ts'
import { runHost, signalOf } from './fixtures.ts'
import { NOTHING_OBSERVED } from './idle-parts.ts'

const REQUEST = { project: 'shop', service: 'web', spec: on(), usesAliases: false, name: 'web-run' }

/** Begins a reservation, and gives it an address as the reconciler would. */
const reserve = (
  t: TestContext,
  routing: Partial<Routing>,
  observed: Partial<ObservedReplicas> = {},
) => {
  const { sim, table, view, assignments } = runHost()
  const state: HostState = { view }
  const time = { now: 0 }
  const oneOffs = createHostOneOffs({
    docker: { listNetworks: async () => [] },
    watchContainers: () => {},
    table,
    routing: {
      isRouted: () => false,
      problem: () => undefined,
      hostDnsOptions: () => [],
      ...routing,
    },
    state,
    now: () => (time.now += 5_000),
    wake: () => {},
    signal: signalOf(t),
  })
  const reservation = oneOffs.reserve(view, REQUEST)
  sim.run(500)
  const listEndpoints = () => oneOffs.endpoints([], assignments())
  const addresses = { [NET]: { ipv4: '10.0.0.7' } }
  const endpoints = listEndpoints().map((endpoint) => ({ ...endpoint, addresses }))
  state.observed = { ...NOTHING_OBSERVED, endpoints, networks: new Map([[NET, 'id']]), ...observed }
  return { reservation, listEndpoints, time }
}

describe('a one-off container', () => {
  test('gets an address that the router knows, which stays reserved', async (t) => {
    const { reservation, listEndpoints } = reserve(t, { isRouted: () => true })
    assert.equal((await reservation).networks[0]?.ipv4_address, '10.0.0.7')
    assert.equal(listEndpoints()[0]?.state, 'reserved')
  })

  test('is refused after a minute without the router, and gives its address back', async (t) => {
    const { reservation, listEndpoints, time } = reserve(t, {})
    await assert.rejects(reservation, { code: 'conflict' })
    assert.ok(time.now >= 60_000)
    assert.deepEqual(listEndpoints(), [])
  })

  test('is refused sooner, with the cause, if its network cannot be created', async (t) => {
    const failed = { networks: new Map(), networkProblems: new Map([[NET, 'pool overlaps']]) }
    const { reservation, time } = reserve(t, { isRouted: () => true }, failed)
    await assert.rejects(reservation, /pool overlaps/)
    assert.ok(time.now < 60_000)
  })
})
