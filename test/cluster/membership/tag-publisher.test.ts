import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  createTagPublisher,
  type TagPublisherOptions,
} from '../../../src/cluster/membership/tag-publisher.ts'
import { pause } from '../../../src/lib/time.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const facts = (port: string, visible = true) => ({
  name: 'web-1',
  role: 'web',
  serf_ip: '10.0.0.1',
  serf_port: '7946',
  service_port: '0',
  timestamp: '1.000',
  ports: { [`${port}/tcp`]: [port] },
  ...(visible ? { service_ip: '10.0.0.1' } : {}),
})

const teller = (part: Partial<TagPublisherOptions> = {}) => {
  const sent: { set: Record<string, string>; remove: string[] }[] = []
  const written: Record<string, string>[] = []
  const tags = createTagPublisher({
    write: async (tags) => void written.push(tags),
    send: async (change) => void sent.push(change),
    log: recordingLogger(),
    ...part,
  })
  return { ...tags, sent, written }
}

describe('telling tags', () => {
  test('writes them for the next serf and tells the running one, once', async () => {
    const order: string[] = []
    const tags = teller({
      write: async () => void order.push('write'),
      send: async () => void order.push('send'),
    })
    await tags.publish(facts('80'))
    await tags.publish(facts('80'))
    assert.deepEqual(order, ['write', 'send'])
  })

  test('takes the tags of a service back when it is hidden', async () => {
    const tags = teller()
    await tags.publish(facts('80'))
    await tags.publish(facts('80', false))
    const isRemoved = (at: number) =>
      ['service', 'service_port', 'ports'].map((tag) => tags.sent[at]?.remove.includes(tag))
    assert.deepEqual([isRemoved(0), isRemoved(1)], [Array(3).fill(false), Array(3).fill(true)])
  })

  test('takes back each tag that is not there for ever', async () => {
    const tags = teller()
    const passing = { peer_port: '1', forwarder_port: '2', out: '80', epoch: '3' }
    await tags.publish({ ...facts('80'), ...passing, lead: '4', founded: '1' })
    const told = Object.keys(tags.sent[0]?.set ?? {})
    await tags.publish(facts('80', false))
    const { set, remove } = tags.sent[1] ?? { set: {}, remove: [] }
    assert.deepEqual(
      told.filter((tag) => !(tag in set) && !remove.includes(tag)),
      [],
    )
    assert.ok(remove.length >= 9)
  })

  test('replaces what was told, and tells nothing for the first time that way', async () => {
    const tags = teller()
    await tags.republish({ ...facts('80'), epoch: '1' })
    assert.deepEqual(tags.sent, [])
    await tags.publish(facts('80'))
    await tags.republish({ ...facts('80'), epoch: '1' })
    assert.deepEqual(
      tags.sent.map(({ set }) => set['epoch']),
      [undefined, '1'],
    )
  })

  test('tells the newest only when changes come faster than serf takes them', async () => {
    const tags = teller({ write: () => pause(5) })
    await Promise.all(['1', '2', '3', '4'].map((port) => tags.publish(facts(port))))
    const last = tags.sent.at(-1)?.set['ports']
    assert.equal(last, '4t4')
    assert.ok(tags.sent.length <= 2)
  })

  test('tells the running serf even when the disk is full, and writes as soon as it can', async () => {
    let tries = 0
    const tags = teller({
      write: async () => {
        if (tries++ === 0) throw new Error('ENOSPC')
      },
    })
    await tags.publish(facts('80'))
    assert.equal(tags.sent.length, 1)
    await eventually(() => assert.equal(tries, 2))
  })

  test('says once how many ports have no room in the tags, and which nobody learns of', async () => {
    const log = recordingLogger()
    const tags = teller({ log })
    const ports = Object.fromEntries(
      Array.from({ length: 100 }, (_, at) => [`${20_000 + at}/udp`, [`${20_000 + at}`]]),
    )
    const crowded = { ...facts('80'), ports: { ...ports, '80/sctp': ['80'] } }
    await tags.publish(crowded)
    await tags.publish(crowded)
    const warnings = log.lines.filter(({ level }) => level === 'warn')
    assert.equal(warnings.length, 2)
    assert.match(warnings[0]?.message ?? '', /^this node has more ports than fit into its tags/)
    const left = Number(tags.sent[0]?.set['more_ports']?.split('.')[0])
    const first = Object.keys(ports).slice(100 - left, 110 - left)
    assert.deepEqual(warnings[0]?.facts, { count: left, first })
    assert.deepEqual(warnings[1]?.facts, { count: 1, first: ['80/sctp'] })
  })

  test('tells again what could not be told, when serf is back', async () => {
    let isUp = false
    const sent: string[] = []
    const tags = teller({
      send: async ({ set }) => {
        if (!isUp) throw new Error('serf is down')
        sent.push(set['ports'] ?? '')
      },
    })
    await tags.publish(facts('80'))
    assert.deepEqual(sent, [])
    isUp = true
    await tags.flush()
    await tags.flush()
    assert.deepEqual(sent, ['80t80'])
  })
})
