import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createEngineNeighborFinder } from '../../../src/agent/network/advertise-context.ts'
import type { LocalEngine } from '../../../src/agent/node/local-node.ts'

/** What a host's node finds when a container with these labels runs on the services' network. */
const findNeighbors = (labels: Record<string, string>) => {
  const container = {
    Id: 'other',
    Names: ['/other'],
    Labels: { 'io.serfnode.image': '1', ...labels },
    Ports: [],
    HostConfig: { NetworkMode: 'serfnode' },
    NetworkSettings: { Networks: { serfnode: { EndpointID: 'first' } } },
  }
  const docker = {
    listContainers: async () => [container],
    inspectContainer: async () => ({ Config: { Env: [] } }),
    readText: async () => undefined,
  }
  const engine = { docker, inspect: { Id: 'self' } } as unknown as LocalEngine
  return createEngineNeighborFinder(engine, 'c')(['bridge', 'serfnode'])
}

describe('the neighbors that decide which address a node advertises', () => {
  test('include a node that is still starting', async () => {
    assert.deepEqual(await findNeighbors({}), [{ name: 'other', networks: ['serfnode'] }])
  })

  test('exclude a one-off container, for which the agent would restart at another address', async () => {
    assert.deepEqual(await findNeighbors({ 'io.serfnode.one-off': 'shop/web' }), [])
  })
})
