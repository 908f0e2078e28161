import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import type { ContainerSummary } from '../../../src/drivers/docker/container-types.ts'
import type { ImageFetchProgress } from '../../../src/runtime/images/image-fetcher.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { desiredNetworks } from '../../../src/runtime/networks/desired-networks.ts'
import {
  createReplicaNetworks,
  type ReplicaNetworksOptions,
} from '../../../src/runtime/networks/replica-networks.ts'
import type { ObservedContainer } from '../../../src/runtime/observed-container.ts'
import { assigned, assignment, attachment, created, definition, listed } from './fixtures.ts'

const ID = 'shop/web/1'
const REPLICA = listed('web', { [LABEL.replica]: ID })
const ROUTER = listed('router', { [LABEL.helper]: 'router' })
const OLD_NETWORKS = desiredNetworks({ shop: { services: { web: assignment() } } }).map(created)

type Situation = {
  containers?: ContainerSummary[]
  isFetching?: boolean
  isOnUnusableNetwork?: boolean
  isRouterUp?: boolean
  routerProblem?: string
  /** Of the new network, which has the subnet of the old one. */
  name?: string
  removeNetwork?(): Promise<void>
}

/** Returns a function that runs a pass at the time `now`, while the network of shop/web changes. */
const changeNetwork = (t: TestContext, situation: Situation) => {
  const { containers = [REPLICA, ROUTER], isRouterUp = true, name = definition().name } = situation
  const network = definition({ name, internal: true })
  const back = definition({ name: 'shop_back' })
  const layout = { ...assigned().layout, subnet: '10.2.0.0/24' }
  const unusable = assigned({ definition: back, layout, isUnusable: true, problem: 'it overlaps' })
  const attached = situation.isOnUnusableNetwork ? [network, back] : [network]
  const web = assignment(
    { attachments: attached.map((network) => attachment({ network })) },
    { networks: { [name]: assigned({ definition: network }), [back.name]: unusable } },
  )
  const { spec } = web
  const image = { description: 'the image web' } as ImageFetchProgress
  const networks = createReplicaNetworks({
    docker: { removeNetwork: situation.removeNetwork },
    routing: {
      isRouted: () => false,
      isConfigured: () => isRouterUp,
      problem: () => situation.routerProblem,
      hostDnsOptions: () => [],
    },
    wake: () => undefined,
    log: { warn: () => undefined },
    signal: t.signal,
  } as unknown as ReplicaNetworksOptions)
  const clock = t.mock.method(performance, 'now')
  return (now = 0) => {
    clock.mock.mockImplementation(() => now)
    const pass = networks.plan({
      assignments: { shop: { services: { web } } },
      replicas: [{ project: 'shop', service: 'web', number: 1, id: ID, spec, intent: 'run' }],
      containers: [{ id: REPLICA.Id } as ObservedContainer],
      inspects: new Map(),
      engine: { networks: OLD_NETWORKS, containers, busy: new Set() },
      fetching: new Map(situation.isFetching ? [[spec.image_id, image]] : []),
    })
    const dependencies = pass.replicas.get(ID)?.dependencies ?? []
    return {
      isEvicted: pass.containers[0]?.isEvicted,
      failure: dependencies.map((each) => (each.type === 'external' ? each.failure : '')).join(''),
    }
  }
}

const WAITING = { isEvicted: false, failure: '' }

describe('the change of a network', () => {
  test('evicts a replica whose successor can start', (t) => {
    assert.deepEqual(changeNetwork(t, {})(), { isEvicted: true, failure: '' })
  })

  test('evicts no replica while the image of its successor is being fetched', (t) => {
    const pass = changeNetwork(t, { isFetching: true })
    assert.deepEqual([pass(), pass(600_000)], [WAITING, WAITING])
  })

  test('evicts no replica whose successor needs a network that this host cannot have', (t) => {
    const pass = changeNetwork(t, { isOnUnusableNetwork: true })
    assert.deepEqual(pass(), { isEvicted: false, failure: 'it overlaps' })
  })

  test('evicts no replica while the router does not work, and fails with its problem', (t) => {
    const pass = changeNetwork(t, { isRouterUp: false, routerProblem: 'no nftables' })
    assert.deepEqual(pass(), WAITING)
    const { isEvicted, failure } = pass(10_000)
    assert.equal(isEvicted, false)
    assert.match(failure, /router .* no nftables$/)
  })

  for (const name of ['shop_default', 'shop_front']) {
    test(`to ${name} fails if the router cannot leave the old one`, (t) => {
      const pass = changeNetwork(t, { name, containers: [ROUTER], routerProblem: 'cannot leave' })
      assert.deepEqual(pass(), WAITING)
      assert.match(pass(10_000).failure, /router .* cannot leave$/)
    })

    test(`to ${name} fails if the engine does not remove the old one`, async (t) => {
      const removeNetwork = () => Promise.reject(new Error('has active endpoints'))
      const pass = changeNetwork(t, { name, containers: [], removeNetwork })
      for (const now of [0, 20_000, 40_000]) {
        assert.deepEqual(pass(now), WAITING)
        await new Promise(setImmediate)
      }
      assert.match(pass(60_000).failure, /has active endpoints/)
    })
  }
})
