import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerInspect } from '../../../src/drivers/docker/container-types.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { desiredNetworks } from '../../../src/runtime/networks/desired-networks.ts'
import {
  findStaleContainers,
  type NetworkedReplica,
  toReplicaEndpoint,
} from '../../../src/runtime/networks/replica-addresses.ts'
import { createStartGate, type GateInput } from '../../../src/runtime/networks/start-gate.ts'
import { assigned, assignment, created, inspected, listed, NAME } from './fixtures.ts'

const ADDRESS = '10.1.0.10'
const ID = 'shop/web/1'

const replica = (
  container?: ContainerInspect,
  changes: Partial<NetworkedReplica> = {},
): NetworkedReplica => ({
  project: 'shop',
  service: 'web',
  number: 1,
  id: ID,
  spec: assignment().spec,
  intent: 'run',
  containers: container ? [container] : [],
  lease: { networks: { [NAME]: assigned() }, addresses: { [NAME]: { ipv4: ADDRESS } } },
  ...changes,
})

const openGate = (isRouted: boolean, problem = (): string | undefined => undefined) => {
  const gate = createStartGate({
    isRouted: () => isRouted,
    isConfigured: () => true,
    problem,
  })
  const idle = {
    pending: new Map(),
    awaitsRouter: new Set<string>(),
    evicted: new Set<string>(),
    stale: new Set<string>(),
    containers: [],
    now: 0,
  }
  return (subject: NetworkedReplica, input: Partial<GateInput> = {}): string[] | undefined =>
    gate([subject], { ...idle, ...input })
      .dependencies.get(ID)
      ?.flatMap((each) =>
        each.type === 'external' ? [each.blocks, each.description, each.failure ?? []].flat() : [],
      )
}

describe('the start gate', () => {
  const unstarted = replica(inspected({ status: 'created', address: ADDRESS }))

  test('lets a container be created before it is routed, but not started', () => {
    assert.deepEqual(openGate(false)(replica()), [])
    assert.deepEqual(openGate(false)(unstarted), ['start', 'the router'])
    assert.deepEqual(openGate(true)(unstarted), [])
  })

  test('keeps a running container from being replaced by one that could not start', () => {
    const legacy = replica(inspected({ version: 'bbbbbbbb' }))
    assert.deepEqual(openGate(false)(legacy), ['every-start', 'the router'])
    assert.deepEqual(openGate(true)(legacy), [])
  })

  test('does not wait for a route to an address that a running container has lost', () => {
    const container = inspected({ address: '10.1.0.99' })
    const stale = new Set([container.Id])
    const holding = (lostAddresses: string[]) => {
      const networks = { [NAME]: assigned({ lostAddresses }) }
      return replica(container, { lease: { networks, addresses: { [NAME]: { ipv4: ADDRESS } } } })
    }
    assert.deepEqual(openGate(false)(holding(['10.1.0.99']), { stale }), [])
    assert.deepEqual(openGate(false)(holding([]), { stale }), ['every-start', 'the router'])
  })

  test('does not wait for a route to a stopped container that is to be replaced', () => {
    const old = inspected({ version: 'bbbbbbbb', status: 'exited', address: '10.1.0.99' })
    assert.deepEqual(openGate(false)(replica(old)), [])
  })

  test('fails with the problem of the router, unless that passes', () => {
    const gate = openGate(false, () => 'nft is missing')
    assert.equal(gate(unstarted, { now: 1_000 })?.[2], undefined)
    assert.match(gate(unstarted, { now: 11_000 })?.[2] ?? '', /router .* nft is missing/)
  })

  test('gives a problem time to pass, also after a long wait for a slow router', () => {
    let problem: string | undefined
    const gate = openGate(false, () => problem)
    gate(unstarted, { now: 0 })
    problem = 'it did not finish'
    assert.equal(gate(unstarted, { now: 30_000 })?.[2], undefined)
    assert.match(gate(unstarted, { now: 40_000 })?.[2] ?? '', /it did not finish/)
  })

  test('fails with the reason why a network or an address is missing', () => {
    const pending = new Map([[NAME, 'no such driver']])
    assert.deepEqual(openGate(true)(replica(), { pending }), [
      'every-start',
      `network ${NAME}`,
      'no such driver',
    ])
    const lease = { networks: { [NAME]: assigned({ problem: 'it is full' }) }, addresses: {} }
    assert.equal(openGate(true)(replica(undefined, { lease }))?.[2], 'it is full')
  })

  test('waits for the container of another replica to give up the address', () => {
    const containers = [listed('old', { [LABEL.replica]: 'shop/old/1' }, { address: ADDRESS })]
    assert.deepEqual(openGate(true)(unstarted, { containers }), [
      'start',
      `old to release ${ADDRESS}`,
    ])
  })
})

describe('a container of the current version', () => {
  const networks = desiredNetworks({ shop: { services: { web: assignment() } } }).map(created)
  const isStale = (options: Parameters<typeof inspected>[0]): boolean =>
    findStaleContainers(replica(inspected(options)), networks).length > 0

  test('stays while it has its leased address on the current network', () => {
    assert.equal(isStale({ address: ADDRESS, networkId: `id of ${NAME}` }), false)
  })

  test('is replaced if it or the router was renumbered, or its network was recreated', () => {
    assert.equal(isStale({ address: ADDRESS, dns: '10.1.0.253' }), true)
    assert.equal(isStale({ address: '10.1.0.99' }), true)
    assert.equal(isStale({ address: ADDRESS, networkId: 'pruned', status: 'exited' }), true)
  })

  test('is replaced if it was never connected, but not if a user has disconnected it', () => {
    assert.deepEqual([isStale({ status: 'created' }), isStale({})], [true, false])
  })
})

describe('the endpoint of a replica', () => {
  const describeEndpoint = (
    container?: ContainerInspect,
    isReady = false,
    changes = {},
  ): string => {
    const endpoint = toReplicaEndpoint(
      replica(container, changes),
      container && { container, isReady },
    )
    return `${endpoint?.state} ${endpoint?.addresses[NAME]?.ipv4}`
  }

  test('follows its container from the lease to the drain', () => {
    const running = inspected({ address: ADDRESS })
    assert.deepEqual(
      [
        describeEndpoint(),
        describeEndpoint(running),
        describeEndpoint(running, true),
        describeEndpoint(running, true, { intent: 'drain', lease: undefined }),
      ],
      ['reserved', 'running', 'ready', 'draining'].map((state) => `${state} ${ADDRESS}`),
    )
  })

  test('has the address of a renumbered container for as long as that runs', () => {
    assert.equal(describeEndpoint(inspected({ address: '10.1.0.99' }), true), 'ready 10.1.0.99')
    assert.equal(
      describeEndpoint(inspected({ address: '10.1.0.99', status: 'exited' })),
      `reserved ${ADDRESS}`,
    )
  })

  test('is only reserved while a legacy container serves', () => {
    assert.equal(describeEndpoint(inspected({ version: 'bbbbbbbb' }), true), `reserved ${ADDRESS}`)
  })
})
