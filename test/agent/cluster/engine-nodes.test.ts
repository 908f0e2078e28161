import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createEngineNodes } from '../../../src/agent/cluster/engine-nodes.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

type FakeContainer = {
  Id: string
  ip: string
  State?: string
  Labels?: Record<string, string>
  Env?: string[]
}

const createNodes = (...listed: FakeContainer[]) => {
  const read: string[] = []
  const docker = {
    inspectContainer: async (id: string) => ({
      Config: { Env: listed.find(({ Id }) => Id === id)?.Env ?? [] },
    }),
    listContainers: async () =>
      listed.map(({ Id, ip, State = 'running', Labels = {} }, Created) => ({
        Id,
        State,
        Labels,
        Created,
        Names: [`/${Id}`],
        NetworkSettings: { Networks: { bridge: { IPAddress: ip, EndpointID: 'first' } } },
      })),
    readText: async (id: string) => {
      read.push(id)
      if (id === 'broken') return '{'
      const serf_ip = listed.find(({ Id }) => Id === id)?.ip
      return JSON.stringify({ cluster: 'c', serf_ip, serf_port: 7946 })
    },
  }
  const nodes = createEngineNodes({
    docker: docker as unknown as Docker,
    containerId: 'self',
    imageId: 'image',
    cluster: 'c',
    started: 1_000,
    isMember: () => false,
    log: recordingLogger(),
    now: () => 1_001_000,
  })
  return { ...nodes, read }
}

describe('the other nodes on the engine', () => {
  test('exclude this node, children, helpers and containers that are being removed', async () => {
    const ip = '172.17.0.5'
    const nodes = createNodes(
      { Id: 'self', ip },
      { Id: 'child', ip, Labels: { 'io.serfnode.child': 'x' } },
      { Id: 'relay', ip, Labels: { 'io.serfnode.helper': 'relay' } },
      { Id: 'leaving', ip, State: 'removing' },
      { Id: 'broken', ip },
      { Id: 'good', ip: '172.17.0.6' },
    )
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.6:7946'])
    assert.equal(await nodes.findContainerAddress('good'), '172.17.0.6:7946')
    assert.equal(await nodes.findContainerAddress('child'), undefined)
  })

  test('exclude a one-off container of an image that is built on the node image', async () => {
    const Labels = { 'io.serfnode.one-off': 'shop/web' }
    const nodes = createNodes({ Id: 'one-off', ip: '172.18.0.5', Labels })
    assert.deepEqual(await nodes.neighbours(), [])
    assert.deepEqual(nodes.read, [])
  })

  test('are not read if their environment names another cluster', async () => {
    const nodes = createNodes(
      { Id: 'other', ip: '172.17.0.5', Env: ['SERFNODE_CLUSTER=d'] },
      { Id: 'empty', ip: '172.17.0.6', Env: ['SERFNODE_CLUSTER='] },
      { Id: 'same', ip: '172.17.0.7', Env: ['ROLE=c', 'SERFNODE_CLUSTER=c '] },
    )
    await nodes.neighbours()
    await nodes.neighbours()
    assert.deepEqual([...new Set(nodes.read)], ['empty', 'same'])
    assert.equal(await nodes.findContainerAddress('other'), undefined)
  })
})
