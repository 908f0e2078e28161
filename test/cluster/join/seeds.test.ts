import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findSeeds } from '../../../src/cluster/join/seeds.ts'

describe('seeds', () => {
  const noSources = { peers: [], remembered: [], engine: undefined, lookup: async () => [] }

  test('are resolved as IP addresses, then by the engine, then by DNS', async () => {
    const seeds = await findSeeds({
      ...noSources,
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
    assert.deepEqual(seeds.addresses, [
      '10.0.0.9:1',
      '172.17.0.5:7000',
      '192.0.2.1:2',
      '[2001:db8::1]:2',
      '172.17.0.6:7946',
    ])
    assert.deepEqual(seeds.remembered, ['10.0.0.9:1'])
  })

  test('that cannot be resolved are listed as unknown, and a failing engine is ignored', async () => {
    const fail = async () => {
      throw new Error('engine is gone')
    }
    const seeds = await findSeeds({
      ...noSources,
      peers: [{ host: 'nobody', port: 7946 }],
      remembered: ['10.0.0.7:7946'],
      engine: { findContainerAddress: fail, neighbours: fail },
    })
    assert.deepEqual(seeds, {
      addresses: [],
      remembered: ['10.0.0.7:7946'],
      unknown: ['nobody'],
    })
  })
})
