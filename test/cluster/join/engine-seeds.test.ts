import assert from 'node:assert/strict'
import { beforeEach, describe, test } from 'node:test'
import type { NeighbourBootRecord } from '../../../src/cluster/engine-node.ts'
import { createEngineSeeds } from '../../../src/cluster/join/engine-seeds.ts'

type FakeNode = {
  id: string
  ip: string
  boot: NeighbourBootRecord | undefined
  isRunning?: boolean
  /** The id of its network endpoint, which changes at each start. */
  endpoint?: string
}

const boot = (serf_ip: string, change: NeighbourBootRecord = {}): NeighbourBootRecord => ({
  cluster: 'c',
  serf_ip,
  serf_port: 7946,
  ...change,
})

describe('nodes on the engine as seeds', () => {
  let listed: FakeNode[] = []
  let reads: string[] = []
  let hung: string[] = []
  let members: string[] = []
  let now = 0
  const createSeeds = () =>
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
        reads.push(id)
        if (hung.includes(id)) throw new Error('no answer in time')
        return listed.find((node) => node.id === id)?.boot
      },
      isMember: (ip) => members.includes(ip),
      now: () => now,
    })
  beforeEach(() => {
    now = 1_001_000
    reads = []
    hung = []
    members = []
  })

  test('are read once, and again when their container address changes', async () => {
    listed = [{ id: 'a', ip: '172.17.0.5', boot: boot('172.17.0.5') }]
    const nodes = createSeeds()
    for (let n = 0; n < 5; n++) assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
    assert.equal(reads.length, 1)
    listed = [{ id: 'a', ip: '172.17.0.9', boot: boot('172.17.0.9') }]
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.9:7946'])
    assert.equal(reads.length, 2)
  })

  test('are read again later, in case their advertise address has changed', async () => {
    listed = [{ id: 'a', ip: '172.17.0.5', boot: boot('172.17.0.5') }]
    const nodes = createSeeds()
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
    listed = [{ id: 'a', ip: '172.17.0.5', boot: boot('10.0.0.5', { reach: 'hosts' }) }]
    now += 20_000
    assert.deepEqual(await nodes.neighbours(), ['10.0.0.5:7946'])
  })

  test('get five seconds to join by themselves if they started later', async () => {
    listed = [
      { id: 'a', ip: '172.17.0.5', boot: boot('172.17.0.5', { timestamp: '1001.500' }) },
      { id: 'b', ip: '172.17.0.6', boot: boot('172.17.0.6', { timestamp: '999.500' }) },
    ]
    const nodes = createSeeds()
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.6:7946'])
    now = 1_006_400
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.6:7946'])
    now = 1_006_600
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
  })

  test('are read again if they have just restarted and still show their old address', async () => {
    listed = [{ id: 'a', ip: '172.17.0.9', boot: boot('172.17.0.5') }]
    const nodes = createSeeds()
    await nodes.neighbours()
    listed = [{ id: 'a', ip: '172.17.0.9', boot: boot('172.17.0.9') }]
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.9:7946'])
  })

  test('are skipped if they are stopped, in another cluster or invalid', async () => {
    const ip = '172.17.0.5'
    listed = [
      { id: 'stopped', ip, boot: boot(ip), isRunning: false },
      { id: 'other', ip, boot: boot(ip, { cluster: 'd' }) },
      { id: 'young', ip, boot: undefined },
      { id: 'hostile', ip, boot: boot('not an address') },
      { id: 'odd', ip, boot: boot(ip, { serf_port: Number.NaN }) },
      { id: 'good', ip: '172.17.0.6', boot: boot('172.17.0.6') },
    ]
    assert.deepEqual(await createSeeds().neighbours(), ['172.17.0.6:7946'])
    assert.equal(await createSeeds().findContainerAddress('good'), '172.17.0.6:7946')
    assert.equal(await createSeeds().findContainerAddress('stopped'), undefined)
  })

  const three = ['172.17.0.5', '172.17.0.6', '172.17.0.7'].map((ip) => ({
    id: ip,
    ip,
    boot: boot(ip),
  }))

  test('are read one per round, and not at all once they are members', async () => {
    listed = three
    const nodes = createSeeds()
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.5:7946'])
    assert.equal(reads.length, 1)
    members = ['172.17.0.5', '172.17.0.6']
    assert.deepEqual(await nodes.neighbours(), ['172.17.0.7:7946'])
    assert.equal(reads.length, 2)
  })

  test('are all found eventually, even if the first cannot be joined', async () => {
    listed = three
    const nodes = createSeeds()
    for (let round = 0; round < 2; round++) await nodes.neighbours()
    assert.deepEqual(
      await nodes.neighbours(),
      three.map(({ ip }) => `${ip}:7946`),
    )
  })

  test('are all found, even if the first advertises an address other than its own', async () => {
    listed = three.map((node, index) =>
      index === 0 ? { ...node, boot: boot('192.168.1.5') } : node,
    )
    const nodes = createSeeds()
    for (let round = 0; round < 2; round++) await nodes.neighbours()
    assert.deepEqual(await nodes.neighbours(), [
      '192.168.1.5:7946',
      '172.17.0.6:7946',
      '172.17.0.7:7946',
    ])
  })

  test('are cached for minutes if they advertise their host', async () => {
    const onHost = { serf_port: 7950, reach: 'hosts' }
    listed = [{ id: 'a', ip: '172.17.0.5', boot: boot('10.0.0.5', onHost) }]
    const nodes = createSeeds()
    for (let n = 0; n < 5; n++) assert.deepEqual(await nodes.neighbours(), ['10.0.0.5:7950'])
    assert.equal(reads.length, 1)
    members = ['10.0.0.5:7950']
    assert.deepEqual(await nodes.neighbours(), [])
    now += 301_000
    assert.deepEqual(await nodes.neighbours(), [])
    assert.equal(reads.length, 2)
    listed = [{ id: 'a', ip: '172.17.0.5', boot: boot('10.0.0.6', onHost), endpoint: 'next' }]
    assert.deepEqual(await nodes.neighbours(), ['10.0.0.6:7950'])
  })

  test('are tried last if they cannot be read', async () => {
    listed = three
    hung = ['172.17.0.5']
    const nodes = createSeeds()
    await nodes.neighbours()
    assert.deepEqual(reads, ['172.17.0.5', '172.17.0.6'])
    await nodes.neighbours()
    assert.deepEqual(reads.slice(2), ['172.17.0.7'])
  })
})
