import assert from 'node:assert/strict'
import { beforeEach, describe, test } from 'node:test'
import type { NeighbourBootRecord } from '../../../src/cluster/engine-node.ts'
import { createEngineSeeds } from '../../../src/cluster/join/neighbours.ts'

type Listed = {
  id: string
  ip: string
  note: NeighbourBootRecord | undefined
  isRunning?: boolean
  /** Of its network, new at each start. */
  endpoint?: string
}

const note = (serf_ip: string, change: NeighbourBootRecord = {}): NeighbourBootRecord => ({
  cluster: 'c',
  serf_ip,
  serf_port: 7946,
  ...change,
})

describe('the other nodes on the engine', () => {
  let listed: Listed[] = []
  let looks: string[] = []
  let hung: string[] = []
  let members: string[] = []
  let now = 0
  const open = () =>
    createEngineSeeds({
      cluster: 'c',
      started: 1_000,
      nodes: async () =>
        listed.map(({ id, ip, isRunning = true, endpoint = 'first' }) => ({
          id,
          names: [id],
          isRunning,
          addresses: [ip],
          key: `${id} ${ip} ${endpoint}`,
        })),
      readBoot: async (id) => {
        looks.push(id)
        if (hung.includes(id)) throw new Error('no answer in time')
        return listed.find((each) => each.id === id)?.note
      },
      isMember: (ip) => members.includes(ip),
      now: () => now,
    })
  beforeEach(() => {
    now = 1_001_000
    looks = []
    hung = []
    members = []
  })

  test('are asked for their address once, and again when their container has another', async () => {
    listed = [{ id: 'a', ip: '172.17.0.5', note: note('172.17.0.5') }]
    const nodes = open()
    for (let n = 0; n < 5; n++) assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
    assert.equal(looks.length, 1)
    listed = [{ id: 'a', ip: '172.17.0.9', note: note('172.17.0.9') }]
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.9:7946'])
    assert.equal(looks.length, 2)
  })

  test('are found again when they are reached in another way while their container stays', async () => {
    listed = [{ id: 'a', ip: '172.17.0.5', note: note('172.17.0.5') }]
    const nodes = open()
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
    listed = [{ id: 'a', ip: '172.17.0.5', note: note('10.0.0.5', { reach: 'hosts' }) }]
    now += 20_000
    assert.deepEqual(await nodes.neighbours(), ['10.0.0.5:7946'])
  })

  test('are left to join by themselves for five seconds when they started later', async () => {
    listed = [
      { id: 'a', ip: '172.17.0.5', note: note('172.17.0.5', { timestamp: '1001.500' }) },
      { id: 'b', ip: '172.17.0.6', note: note('172.17.0.6', { timestamp: '999.500' }) },
    ]
    const nodes = open()
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.6:7946'])
    now = 1_006_400
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.6:7946'])
    now = 1_006_600
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
  })

  test('that are just restarted, and still show their last life, are asked again', async () => {
    listed = [{ id: 'a', ip: '172.17.0.9', note: note('172.17.0.5') }]
    const nodes = open()
    await nodes.neighbours()
    listed = [{ id: 'a', ip: '172.17.0.9', note: note('172.17.0.9') }]
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.9:7946'])
  })

  test('are left out when they are stopped, of another cluster, or make no sense', async () => {
    const ip = '172.17.0.5'
    listed = [
      { id: 'stopped', ip, note: note(ip), isRunning: false },
      { id: 'other', ip, note: note(ip, { cluster: 'd' }) },
      { id: 'young', ip, note: undefined },
      { id: 'hostile', ip, note: note('not an address') },
      { id: 'odd', ip, note: note(ip, { serf_port: Number.NaN }) },
      { id: 'good', ip: '172.17.0.6', note: note('172.17.0.6') },
    ]
    assert.deepEqual(await open().neighbours(), ['172.17.0.6:7946'])
    assert.equal(await open().findContainerAddress('good'), '172.17.0.6:7946')
    assert.equal(await open().findContainerAddress('stopped'), undefined)
  })

  const three = ['172.17.0.5', '172.17.0.6', '172.17.0.7'].map((ip) => ({
    id: ip,
    ip,
    note: note(ip),
  }))

  test('are asked one a round, and not at all once they are members', async () => {
    listed = three
    const nodes = open()
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
    assert.equal(looks.length, 1)
    members = ['172.17.0.5', '172.17.0.6']
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.7:7946'])
    assert.equal(looks.length, 2)
  })

  test('are all found in the end, also when the first one cannot be joined', async () => {
    listed = three
    const nodes = open()
    for (let round = 0; round < 2; round++) await nodes.neighbours()
    assert.deepEqual(
      await nodes.neighbours(),
      three.map(({ ip }) => `${ip}:7946`),
    )
  })

  test('are all found, also when the first one tells an address that is not its container', async () => {
    listed = three.map((node, at) => (at === 0 ? { ...node, note: note('192.168.1.5') } : node))
    const nodes = open()
    for (let round = 0; round < 2; round++) await nodes.neighbours()
    assert.deepEqual(await nodes.neighbours(), [
      '192.168.1.5:7946',
      '172.17.0.6:7946',
      '172.17.0.7:7946',
    ])
  })

  test('that are reached at their host are looked into once in some minutes', async () => {
    const told = { serf_port: 7950, reach: 'hosts' }
    listed = [{ id: 'a', ip: '172.17.0.5', note: note('10.0.0.5', told) }]
    const nodes = open()
    for (let n = 0; n < 5; n++) assert.deepEqual(await nodes.neighbours(), ['10.0.0.5:7950'])
    assert.equal(looks.length, 1)
    members = ['10.0.0.5:7950']
    assert.deepEqual(await nodes.neighbours(), [])
    now += 301_000
    assert.deepEqual(await nodes.neighbours(), [])
    assert.equal(looks.length, 2)
    listed = [{ id: 'a', ip: '172.17.0.5', note: note('10.0.0.6', told), endpoint: 'next' }]
    assert.deepEqual(await nodes.neighbours(), ['10.0.0.6:7950'])
  })

  test('that cannot be looked at come last', async () => {
    listed = three
    hung = ['172.17.0.5']
    const nodes = open()
    await nodes.neighbours()
    assert.deepEqual(looks, ['172.17.0.5', '172.17.0.6'])
    await nodes.neighbours()
    assert.deepEqual(looks.slice(2), ['172.17.0.7'])
  })
})
