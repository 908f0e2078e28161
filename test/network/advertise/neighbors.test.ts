import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createNeighborFinder } from '../../../src/network/advertise/neighbors.ts'
import { RELAY_OF } from '../../../src/network/advertise/relay/relay-container.ts'

type FakeNode = {
  Id?: string
  Labels?: Record<string, string>
  cluster?: string
  isNode?: boolean
  Ports?: { Type: 'tcp' | 'udp'; PrivatePort: number; PublicPort?: number }[]
  networks?: string[]
  state?: { cluster: string; reach: 'engine' | 'hosts' }
  isInOtherCluster?: boolean
}

const UDP = [{ Type: 'udp' as const, PrivatePort: 7946, PublicPort: 7946 }]
const ON_HOSTS = { cluster: 'c', reach: 'hosts' as const }
const ON_ENGINE = { cluster: 'c', reach: 'engine' as const }

/**
 * A finder for a node among `nodes`. Each call returns the neighbors, and how many states it read.
 */
const finderAmong = (nodes: FakeNode[], localNetworks = ['bridge']) => {
  const read: string[] = []
  const find = createNeighborFinder({
    self: 'self',
    cluster: 'c',
    containers: async () =>
      nodes.map(({ networks = ['bridge'], Id = 'other', ...node }) => ({
        Id,
        Names: [`/${Id}`],
        Labels: {},
        Ports: [],
        cluster: undefined,
        isNode: true,
        ...node,
        HostConfig: { NetworkMode: networks[0] ?? '' },
        NetworkSettings: {
          Networks: Object.fromEntries(
            networks.map((name) => [name, { EndpointID: `${Id}@${name}` }]),
          ),
        },
      })),
    isInOtherCluster: async (id) => nodes.find(({ Id }) => Id === id)?.isInOtherCluster ?? false,
    readState: async (id) => {
      read.push(id)
      return nodes.find(({ Id = 'other' }) => Id === id)?.state
    },
  })
  return async () => {
    const names = (await find(localNetworks)).map(({ name, reach }) => `${name} ${reach}`)
    return { names, reads: read.splice(0).length }
  }
}

describe('a neighbor that other hosts reach', () => {
  test('is recognized by its relay, without reading its state', async () => {
    const relay = { Labels: { [RELAY_OF]: 'other' }, isNode: false, cluster: 'c' }
    assert.deepEqual(await finderAmong([relay])(), { names: ['other hosts'], reads: 0 })
    assert.deepEqual(await finderAmong([{ ...relay, cluster: 'd' }])(), { names: [], reads: 0 })
    const ownRelay = { ...relay, Labels: { [RELAY_OF]: 'self' } }
    assert.deepEqual(await finderAmong([ownRelay])(), { names: [], reads: 0 })
  })

  test('is recognized by its published gossip or its network, if it is in the cluster', async () => {
    const node = { Ports: UDP, state: ON_HOSTS }
    assert.deepEqual(await finderAmong([node])(), { names: ['other hosts'], reads: 1 })
    const onHost = { networks: ['host'], state: ON_HOSTS }
    assert.deepEqual(await finderAmong([onHost])(), { names: ['other hosts'], reads: 1 })
    const other = { Ports: UDP, state: { ...ON_HOSTS, cluster: 'd' } }
    assert.deepEqual(await finderAmong([other])(), { names: [], reads: 1 })
  })

  test('is not inferred from service ports, from children or from the node itself', async () => {
    const tcp = [{ Type: 'tcp' as const, PrivatePort: 80, PublicPort: 80 }]
    for (const node of [
      { Ports: tcp },
      { Ports: UDP, isNode: false },
      { Ports: UDP, Id: 'self' },
    ]) {
      assert.deepEqual(await finderAmong([{ ...node, state: ON_HOSTS }])(), { names: [], reads: 0 })
    }
  })
})

describe('a neighbor that is not on all networks of this node', () => {
  test('has its state read once, or again while it has none', async () => {
    const late: FakeNode = { networks: ['shop'] }
    const search = finderAmong([late])
    assert.deepEqual(await search(), { names: ['other undefined'], reads: 1 })
    late.state = ON_ENGINE
    assert.deepEqual(await search(), { names: ['other engine'], reads: 1 })
    assert.deepEqual(await search(), { names: ['other engine'], reads: 0 })
  })

  test('is ignored when its variables or its state name another cluster', async () => {
    const named = { Id: 'named', networks: ['shop'], isInOtherCluster: true, state: ON_ENGINE }
    assert.deepEqual(await finderAmong([named])(), { names: [], reads: 0 })
    const inOtherCluster = { networks: ['shop'], state: { ...ON_ENGINE, cluster: 'd' } }
    assert.deepEqual(await finderAmong([inOtherCluster])(), { names: [], reads: 1 })
  })

  test('is ignored on the network of the host or of another container, which reaches every network', async () => {
    for (const networks of [['host'], []]) {
      assert.deepEqual(await finderAmong([{ networks, state: ON_ENGINE }])(), {
        names: [],
        reads: 1,
      })
    }
  })

  test('is read eventually, however many others have no state', async () => {
    const stateless = Array.from({ length: 9 }, (_, i) => ({ Id: `s${i}`, networks: ['shop'] }))
    const search = finderAmong([...stateless, { Id: 'last', networks: ['shop'], state: ON_ENGINE }])
    const rounds = [await search(), await search(), await search()]
    assert.ok(rounds.every(({ reads }) => reads <= 4))
    assert.ok(rounds.at(-1)?.names.includes('last engine'))
  })
})
