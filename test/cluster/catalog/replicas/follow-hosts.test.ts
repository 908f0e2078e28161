import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type TestContext, test } from 'node:test'
import { createCatalog } from '../../../../src/cluster/catalog/catalog.ts'
import { followHosts } from '../../../../src/cluster/catalog/replicas/follow-hosts.ts'
import { createReplicaCatalog } from '../../../../src/cluster/catalog/replicas/replica-catalog.ts'
import { untilEqual, untilMatch } from '../../../support/eventually.ts'
import { shopListing, withReplica } from '../listings.ts'
import { listedMember } from '../random.ts'

/** `listings` is by node name. A host without one is of an older release. */
const start = (context: TestContext, listings: Record<string, object>, numbers: number[]) => {
  const stop = new AbortController()
  const catalog = createCatalog({ self: 'me' })
  const replicas = createReplicaCatalog()
  const state = { polls: 0, problem: '' }
  const setHosts = (next: number[]) => catalog.apply(next.map((number) => listedMember(number)))
  setHosts(numbers)
  const running = followHosts({
    self: 'me',
    hosts: () => catalog.snapshot().members,
    hostIdOf: () => undefined,
    changes: catalog.changes,
    poll: async ({ name }, index, signal) => {
      state.polls++
      if (index !== undefined && !signal.aborted) await once(signal, 'abort')
      signal.throwIfAborted()
      if (!listings[name]) throw new Error('status 404')
      return { index: 'a', listing: listings[name] }
    },
    replicas,
    onProblem: (problem = '') => {
      state.problem = problem
    },
    graceMs: 50,
    signal: stop.signal,
  })
  context.after(() => {
    stop.abort()
    return running
  })
  return { replicas, state, setHosts, health: () => replicas.snapshot().replicas.at(-1)?.health }
}

test('a node asks nobody until there is a host', async (context) => {
  const { state, setHosts, health } = start(context, { 'web-1': shopListing() }, [])
  assert.equal(state.polls, 0)
  setHosts([1])
  await untilEqual(health, 'ready')
})

test('it passes over hosts of an older release, and turns to another when its host goes', async (context) => {
  const later = withReplica(shopListing(), 'shop/web/2', { health: 'unhealthy' })
  const { setHosts, health } = start(context, { 'web-3': shopListing(), 'web-4': later }, [1, 2, 3])
  await untilEqual(health, 'ready')
  setHosts([1, 2, 4])
  await untilEqual(health, 'unhealthy')
})

test('without any host the replicas become unknown, until one is back', async (context) => {
  const { replicas, setHosts, health } = start(context, { 'web-1': shopListing() }, [1])
  await untilEqual(health, 'ready')
  setHosts([])
  await untilEqual(() => [health(), replicas.snapshot().stale], ['unknown', true])
  setHosts([1])
  await untilEqual(() => [health(), replicas.snapshot().stale], ['ready', false])
})

test('a listing whose address would break the configuration of the proxy is refused', async (context) => {
  const hostile = {
    ...shopListing(),
    hosts: [{ ...shopListing().hosts[0], address: '1.2.3.4\nbackend x' }],
  }
  const { replicas, state, setHosts, health } = start(
    context,
    { 'web-1': shopListing(), 'web-2': hostile },
    [1],
  )
  await untilEqual(health, 'ready')
  setHosts([2])
  await untilMatch(() => state.problem, /cannot read the Compose services from web-2/)
  assert.equal(replicas.snapshot().hosts[0]?.address, '192.168.0.1')
})

test('a host whose agent is silent is not lost for as long as it is a live member', async (context) => {
  const listings: Record<string, object> = { 'web-1': shopListing() }
  const { replicas, setHosts, health } = start(context, listings, [1, 2])
  const states = () => replicas.snapshot().hosts.map(({ state }) => state)
  await untilEqual(health, 'ready')
  setHosts([2])
  await untilEqual(() => replicas.snapshot().stale, true)
  assert.deepEqual([states(), health()], [['lost', 'up'], 'ready'])
  setHosts([])
  await untilEqual(() => [states(), health()], [['lost', 'lost'], 'unknown'])
})
