import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createNeighborFinder } from '../../../src/network/advertise/neighbors.ts'
import { RELAY_OF } from '../../../src/network/advertise/relay/relay-container.ts'

type Node = {
  Id?: string
  Labels?: Record<string, string>
  cluster?: string
  isNode?: boolean
  Ports?: { Type: 'tcp' | 'udp'; PrivatePort: number; PublicPort?: number }[]
  networks?: string[]
  note?: { cluster: string; reach: 'engine' | 'hosts' }
  isInOtherCluster?: boolean
}

const UDP = [{ Type: 'udp' as const, PrivatePort: 7946, PublicPort: 7946 }]
const ON_HOSTS = { cluster: 'c', reach: 'hosts' as const }
const ON_ENGINE = { cluster: 'c', reach: 'engine' as const }

/** A node on `own` networks among others; each look says what it found, and into how many it looked. */
const among = (nodes: Node[], own = ['bridge']) => {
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
    readNote: async (id) => {
      read.push(id)
      return nodes.find(({ Id = 'other' }) => Id === id)?.note
    },
  })
  return async () => {
    const found = (await find(own)).map(({ name, reach }) => `${name} ${reach}`)
    return { found, looks: read.splice(0).length }
  }
}

describe('a node beside this one that other hosts reach', () => {
  test('is known by its relay, without a look into it', async () => {
    const relay = { Labels: { [RELAY_OF]: 'other' }, isNode: false, cluster: 'c' }
    assert.deepEqual(await among([relay])(), { found: ['other hosts'], looks: 0 })
    assert.deepEqual(await among([{ ...relay, cluster: 'd' }])(), { found: [], looks: 0 })
    const own = { ...relay, Labels: { [RELAY_OF]: 'self' } }
    assert.deepEqual(await among([own])(), { found: [], looks: 0 })
  })

  test('is known by its published gossip or its network, when it is of the cluster', async () => {
    const one = { Ports: UDP, note: ON_HOSTS }
    assert.deepEqual(await among([one])(), { found: ['other hosts'], looks: 1 })
    const onHost = { networks: ['host'], note: ON_HOSTS }
    assert.deepEqual(await among([onHost])(), { found: ['other hosts'], looks: 1 })
    const other = { Ports: UDP, note: { ...ON_HOSTS, cluster: 'd' } }
    assert.deepEqual(await among([other])(), { found: [], looks: 1 })
  })

  test('is none by ports of services, by children, nor by itself', async () => {
    const tcp = [{ Type: 'tcp' as const, PrivatePort: 80, PublicPort: 80 }]
    for (const one of [{ Ports: tcp }, { Ports: UDP, isNode: false }, { Ports: UDP, Id: 'self' }]) {
      assert.deepEqual(await among([{ ...one, note: ON_HOSTS }])(), { found: [], looks: 0 })
    }
  })
})

describe('a node that is not on all networks of this one', () => {
  test('is looked into once, and again when it had noted nothing', async () => {
    const late: Node = { networks: ['shop'] }
    const look = among([late])
    assert.deepEqual(await look(), { found: ['other undefined'], looks: 1 })
    late.note = ON_ENGINE
    assert.deepEqual(await look(), { found: ['other engine'], looks: 1 })
    assert.deepEqual(await look(), { found: ['other engine'], looks: 0 })
  })

  test('is left out when its variables or its note name another cluster', async () => {
    const named = { Id: 'named', networks: ['shop'], isInOtherCluster: true, note: ON_ENGINE }
    assert.deepEqual(await among([named])(), { found: [], looks: 0 })
    const noted = { networks: ['shop'], note: { ...ON_ENGINE, cluster: 'd' } }
    assert.deepEqual(await among([noted])(), { found: [], looks: 1 })
  })

  test('is left out on the network of the host or of another container: it reaches all', async () => {
    for (const networks of [['host'], []]) {
      assert.deepEqual(await among([{ networks, note: ON_ENGINE }])(), { found: [], looks: 1 })
    }
  })

  test('is looked into in the end, however many have noted nothing', async () => {
    const silent = Array.from({ length: 9 }, (_, at) => ({ Id: `s${at}`, networks: ['shop'] }))
    const look = among([...silent, { Id: 'last', networks: ['shop'], note: ON_ENGINE }])
    const rounds = [await look(), await look(), await look()]
    assert.ok(rounds.every(({ looks }) => looks <= 4))
    assert.ok(rounds.at(-1)?.found.includes('last engine'))
  })
})
