import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findSeeds } from '../../../src/cluster/join/seeds.ts'

describe('seeds', () => {
  const none = { peers: [], remembered: [], engine: undefined, lookup: async () => [] }

  test('are addresses as given, names known to the engine, then names known to DNS', async () => {
    const found = await findSeeds({
      ...none,
      peers: [
        { host: '10.0.0.9', port: 1 },
        { host: 'mysql', port: 7946 },
        { host: 'db.example.org', port: 2 },
      ],
      engine: {
        findContainerAddress: async (name) => (name === 'mysql' ? '172.17.0.5:7000' : undefined),
        neighbours: async () => ['172.17.0.5:7000', '172.17.0.6:7946'],
      },
      lookup: async () => ['192.0.2.1', '2001:db8::1'],
      remembered: ['10.0.0.9:1'],
    })
    assert.deepEqual(found.addresses, [
      '10.0.0.9:1',
      '172.17.0.5:7000',
      '192.0.2.1:2',
      '[2001:db8::1]:2',
      '172.17.0.6:7946',
    ])
    assert.deepEqual(found.remembered, ['10.0.0.9:1'])
  })

  test('that nobody knows are named, and an engine that fails takes nothing away', async () => {
    const fail = async () => {
      throw new Error('engine is gone')
    }
    const found = await findSeeds({
      ...none,
      peers: [{ host: 'nobody', port: 7946 }],
      remembered: ['10.0.0.7:7946'],
      engine: { findContainerAddress: fail, neighbours: fail },
    })
    assert.deepEqual(found, {
      addresses: [],
      remembered: ['10.0.0.7:7946'],
      unknown: ['nobody'],
    })
  })
})
