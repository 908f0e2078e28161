import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createTagPublisher,
  type TagPublisherOptions,
} from '../../../src/cluster/membership/tag-publisher.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const advertisement = (port: string, visible = true) => ({
  name: 'web-1',
  role: 'web',
  serf_ip: '10.0.0.1',
  serf_port: '7946',
  service_port: '0',
  timestamp: '1.000',
  ports: { [`${port}/tcp`]: [port] },
  ...(visible ? { service_ip: '10.0.0.1' } : {}),
})

const createPublisher = (overrides: Partial<TagPublisherOptions> = {}) => {
  const sent: { set: Record<string, string>; remove: string[] }[] = []
  const written: Record<string, string>[] = []
  const tags = createTagPublisher({
    write: async (tags) => void written.push(tags),
    send: async (change) => void sent.push(change),
    log: recordingLogger(),
    ...overrides,
  })
  return { ...tags, sent, written }
}

describe('the tag publisher', () => {
  test('writes the tags for the next Serf and sends them to the running one, once', async () => {
    const order: string[] = []
    const tags = createPublisher({
      write: async () => void order.push('write'),
      send: async () => void order.push('send'),
    })
    await tags.publish(advertisement('80'))
    await tags.publish(advertisement('80'))
    assert.deepEqual(order, ['write', 'send'])
  })

  test('removes the tags of a service when it is hidden', async () => {
    const tags = createPublisher()
    await tags.publish(advertisement('80'))
    await tags.publish(advertisement('80', false))
    const isRemoved = (index: number) =>
      ['service', 'service_port', 'ports'].map((tag) => tags.sent[index]?.remove.includes(tag))
    assert.deepEqual([isRemoved(0), isRemoved(1)], [Array(3).fill(false), Array(3).fill(true)])
  })

  test('removes every optional tag that no longer applies', async () => {
    const tags = createPublisher()
    const optional = { peer_port: '1', forwarder_port: '2', out: '80', epoch: '3' }
    await tags.publish({ ...advertisement('80'), ...optional, lead: '4', founded: '1' })
    const published = Object.keys(tags.sent[0]?.set ?? {})
    await tags.publish(advertisement('80', false))
    const { set, remove } = tags.sent[1] ?? { set: {}, remove: [] }
    assert.deepEqual(
      published.filter((tag) => !(tag in set) && !remove.includes(tag)),
      [],
    )
    assert.ok(remove.length >= 9)
  })

  test('republishes only after the first publish', async () => {
    const tags = createPublisher()
    await tags.republish({ ...advertisement('80'), epoch: '1' })
    assert.deepEqual(tags.sent, [])
    await tags.publish(advertisement('80'))
    await tags.republish({ ...advertisement('80'), epoch: '1' })
    assert.deepEqual(
      tags.sent.map(({ set }) => set['epoch']),
      [undefined, '1'],
    )
  })

  test('skips to the newest tags if changes come faster than Serf accepts them', async () => {
    const tags = createPublisher({ write: () => pause(5) })
    await Promise.all(['1', '2', '3', '4'].map((port) => tags.publish(advertisement(port))))
    const last = tags.sent.at(-1)?.set['ports']
    assert.equal(last, '4t4')
    assert.ok(tags.sent.length <= 2)
  })

  test('updates the running Serf even if the disk is full, and retries the write', async () => {
    let tries = 0
    const tags = createPublisher({
      write: async () => {
        if (tries++ === 0) throw new Error('ENOSPC')
      },
    })
    await tags.publish(advertisement('80'))
    assert.equal(tags.sent.length, 1)
    await eventually(() => assert.equal(tries, 2))
  })

  test('warns once about omitted ports and about ports that cannot be advertised', async () => {
    const log = recordingLogger()
    const tags = createPublisher({ log })
    const ports = Object.fromEntries(
      Array.from({ length: 100 }, (_, index) => [`${20_000 + index}/udp`, [`${20_000 + index}`]]),
    )
    const withManyPorts = { ...advertisement('80'), ports: { ...ports, '80/sctp': ['80'] } }
    await tags.publish(withManyPorts)
    await tags.publish(withManyPorts)
    const warnings = log.lines.filter(({ level }) => level === 'warn')
    assert.equal(warnings.length, 2)
    assert.match(warnings[0]?.message ?? '', /^this node has more ports than fit into its tags/)
    const omitted = Number(tags.sent[0]?.set['more_ports']?.split('.')[0])
    const first = Object.keys(ports).slice(100 - omitted, 110 - omitted)
    assert.deepEqual(warnings[0]?.facts, { count: omitted, first })
    assert.deepEqual(warnings[1]?.facts, { count: 1, first: ['80/sctp'] })
  })

  test('sends pending tags when Serf is back', async () => {
    let isUp = false
    const sent: string[] = []
    const tags = createPublisher({
      send: async ({ set }) => {
        if (!isUp) throw new Error('serf is down')
        sent.push(set['ports'] ?? '')
      },
    })
    await tags.publish(advertisement('80'))
    assert.deepEqual(sent, [])
    isUp = true
    await tags.flush()
    await tags.flush()
    assert.deepEqual(sent, ['80t80'])
  })
})
