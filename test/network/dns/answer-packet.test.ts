import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { encode, type RecordType } from 'dns-packet'
import { answerPacket } from '../../../src/network/dns/answer-packet.ts'
import { service } from '../../cluster/outputs/fake-catalog.ts'
import { createRandom } from '../../support/random.ts'
import { question, type Reply, reply, requestContext, resolveRecords, testZone } from './zone.ts'

const serviceAt = (number: number, tags: Record<string, string> = {}) =>
  service(number, { service: `10.0.${number >> 8}.${number & 255}`, ...tags })
const smallZone = testZone(
  [
    serviceAt(1, { name: 'db-1', role: 'db', ports: '5432t32768,32769|53u53' }),
    serviceAt(2, { name: 'db-2', role: 'db', ports: '5432t5432' }),
    serviceAt(3, { name: 'six', role: 'six', service: 'fd00::3' }),
  ],
  { 'web-1.000001': { role: 'db', long: 'x'.repeat(300) } },
)
const opt = (udpPayloadSize: number) => ({
  additionals: [
    {
      type: 'OPT' as const,
      name: '.' as const,
      udpPayloadSize,
      extendedRcode: 0,
      ednsVersion: 0,
      flags: 0,
      flag_do: false,
      options: [],
    },
  ],
})

describe('DNS answers', () => {
  test('give the addresses of a role, of its oldest member and of a node', () => {
    assert.deepEqual(resolveRecords(smallZone, 'db.serf', 'A'), ['NOERROR', '10.0.0.1', '10.0.0.2'])
    assert.deepEqual(resolveRecords(smallZone, 'oldest.db.serf', 'A'), ['NOERROR', '10.0.0.1'])
    assert.deepEqual(resolveRecords(smallZone, 'db-2.node.serf', 'A'), ['NOERROR', '10.0.0.2'])
    assert.deepEqual(resolveRecords(smallZone, 'six.serf', 'AAAA'), ['NOERROR', 'fd00::3'])
  })

  test('give the published ports of a container port as SRV records, with glue', () => {
    const records = ['32768 db-1.node.serf', '32769 db-1.node.serf', '5432 db-2.node.serf']
    assert.deepEqual(resolveRecords(smallZone, '_5432._tcp.db.serf', 'SRV'), [
      'NOERROR',
      ...records,
    ])
    assert.deepEqual(resolveRecords(smallZone, '_53._udp.db.serf', 'SRV'), [
      'NOERROR',
      '53 db-1.node.serf',
    ])
    const { additionals = [] } = reply(
      question('_5432._tcp.db.serf', 'SRV'),
      requestContext(smallZone),
    ) as Reply
    assert.deepEqual(
      additionals.map((record) => `${record.name} ${'data' in record && record.data}`).sort(),
      ['db-1.node.serf 10.0.0.1', 'db-2.node.serf 10.0.0.2'],
    )
  })

  test('give all SRV records the same weight, which is not 0 because of HAProxy', () => {
    const { answers = [] } = reply(
      question('_5432._tcp.db.serf', 'SRV'),
      requestContext(smallZone),
    ) as Reply
    const data = answers.flatMap((record) => (record.type === 'SRV' ? record.data : []))
    assert.deepEqual(
      data.map(({ priority, weight }) => [priority, weight]),
      [
        [0, 1],
        [0, 1],
        [0, 1],
      ],
    )
  })

  test('give the tags of a node as TXT records, splitting long ones', () => {
    const { answers = [] } = reply(
      question('db-1.node.serf', 'TXT'),
      requestContext(smallZone),
    ) as Reply
    const data = answers.map((record) => (record.type === 'TXT' ? record.data : [])) as Buffer[][]
    assert.deepEqual(
      data.map((strings) => strings.map(({ length }) => length)),
      [[7], [255, 50]],
    )
    assert.equal(Buffer.concat(data[1] ?? []).toString(), `long=${'x'.repeat(300)}`)
  })

  test('distinguish a missing record from a missing name', () => {
    for (const [name, type] of [
      ['db.serf', 'AAAA'],
      ['six.serf', 'A'],
      ['db.serf', 'TXT'],
      ['_5432._tcp.db.serf', 'A'],
      ['_tcp.db.serf', 'SRV'],
      ['node.serf', 'A'],
      ['serf', 'A'],
    ] as [string, RecordType][]) {
      assert.deepEqual(resolveRecords(smallZone, name, type), ['NOERROR'], `${name} ${type}`)
    }
    for (const name of ['nope.serf', '_80._tcp.db.serf', 'oldest.nope.serf', 'x.node.serf']) {
      assert.deepEqual(resolveRecords(smallZone, name, 'A'), ['NXDOMAIN'], name)
    }
  })

  test('have a TTL of one second, also when negative', () => {
    for (const name of ['db.serf', 'nope.serf', 'node.serf']) {
      const { answers = [], authorities = [] } = reply(
        question(name, 'A'),
        requestContext(smallZone),
      ) as Reply
      const records = [...answers, ...authorities]
      assert.ok(records.length > 0)
      for (const record of records) assert.equal('ttl' in record && record.ttl, 1)
      for (const record of authorities)
        assert.equal(record.type === 'SOA' && record.data.minimum, 1)
    }
  })

  test('echo the question byte for byte, including its case', () => {
    const packet = question('DB.SeRf', 'A')
    const answer = answerPacket(packet, requestContext(smallZone)) as Buffer
    assert.deepEqual(answer.subarray(12, packet.length), packet.subarray(12))
    const raw = Buffer.concat([
      Buffer.from([0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 3, 0xff, 0x80, 0x2e, 4]),
      Buffer.from('serf'),
      Buffer.from([0, 0, 1, 0, 1]),
    ])
    const other = answerPacket(raw, requestContext(smallZone)) as Buffer
    assert.deepEqual(other.subarray(12, raw.length), raw.subarray(12))
    assert.equal(other.readUInt16BE(2) & 15, 3)
  })

  test('are shuffled', () => {
    const { below } = createRandom(1)
    const firsts = new Set(
      Array.from({ length: 50 }, () => {
        const context = requestContext(smallZone, { random: () => below(1000) / 1000 })
        const { answers = [] } = reply(question('db.serf', 'A'), context) as Reply
        const [first] = answers
        return first && 'data' in first && first.data
      }),
    )
    assert.deepEqual(firsts, new Set(['10.0.0.1', '10.0.0.2']))
  })

  test('reject foreign names, zone transfers, other classes and other opcodes', () => {
    assert.deepEqual(resolveRecords(smallZone, 'example.com', 'A'), ['REFUSED'])
    assert.deepEqual(resolveRecords(smallZone, 'notserf', 'A'), ['REFUSED'])
    assert.deepEqual(resolveRecords(smallZone, 'serf', 'AXFR'), ['NOTIMP'])
    const chaos = encode({
      type: 'query',
      questions: [{ name: 'db.serf', type: 'A', class: 'CH' }],
    })
    assert.equal(reply(chaos, requestContext(smallZone))?.rcode, 'NOTIMP')
    const update = question('db.serf', 'A')
    update.writeUInt16BE(5 << 11, 2)
    assert.equal(reply(update, requestContext(smallZone))?.rcode, 'NOTIMP')
  })

  test('report two questions or a truncated one as malformed', () => {
    const two = encode({
      type: 'query',
      questions: [
        { name: 'db.serf', type: 'A' },
        { name: 'six.serf', type: 'A' },
      ],
    })
    const valid = question('db.serf', 'A')
    for (const packet of [two, valid.subarray(0, 12), valid.subarray(0, valid.length - 1)]) {
      assert.equal(reply(packet, requestContext(smallZone))?.rcode, 'FORMERR')
    }
  })

  test('report a query that carries records, or a compressed name, as malformed', () => {
    const record = { type: 'A', name: 'db.serf', data: '10.0.0.1' } as const
    const extras = [
      { answers: [record] },
      { authorities: [record] },
      { additionals: [record, record] },
    ]
    const header = question('db.serf', 'A').subarray(0, 12)
    const compressed = Buffer.concat([header, Buffer.from([0xc0, 4, 0, 1, 0, 1])], 300)
    for (const packet of [compressed, ...extras.map((extra) => question('db.serf', 'A', extra))])
      assert.equal(reply(packet, requestContext(smallZone))?.rcode, 'FORMERR')
  })

  test('refuse an incremental transfer, but give the SOA record of the zone', () => {
    assert.deepEqual(resolveRecords(smallZone, 'serf', 'IXFR'), ['NOTIMP'])
    assert.deepEqual(resolveRecords(smallZone, 'serf', 'SOA'), ['NOERROR', 'SOA'])
    assert.deepEqual(resolveRecords(smallZone, 'db.serf', 'SOA'), ['NOERROR'])
  })

  test('are not sent for a response, or for less than a header', () => {
    const answer = encode({ type: 'response', questions: [{ name: 'db.serf', type: 'A' }] })
    assert.equal(answerPacket(answer, requestContext(smallZone)), undefined)
    assert.equal(answerPacket(Buffer.alloc(11), requestContext(smallZone)), undefined)
  })
})

describe('long DNS answers', () => {
  const largeZone = testZone(
    Array.from({ length: 1000 }, (_, number) =>
      serviceAt(number + 1, { role: 'db', ports: '1t1' }),
    ),
  )

  test('drop the glue first', () => {
    const ten = testZone(
      Array.from({ length: 10 }, (_, number) => serviceAt(number + 1, { ports: '1t1' })),
    )
    const packet = question('_1._tcp.web.serf', 'SRV', opt(1232))
    const { answers = [], additionals = [], flag_tc } = reply(packet, requestContext(ten)) as Reply
    assert.equal(answers.length, 10)
    assert.equal(flag_tc, false)
    assert.ok(additionals.length > 0)
    const short = reply(question('_1._tcp.web.serf', 'SRV', opt(800)), requestContext(ten)) as Reply
    assert.deepEqual([short.answers?.length, short.flag_tc], [10, false])
    assert.ok((short.additionals?.length ?? 0) <= 1)
  })

  test('set the truncation flag over UDP, and stay within the size that the client accepts', () => {
    for (const [packet, limit] of [
      [question('db.serf', 'A'), 512],
      [question('db.serf', 'A', opt(900)), 900],
      [question('db.serf', 'A', opt(65_000)), 1232],
    ] as [Buffer, number][]) {
      const { flag_tc, bytes, answers = [] } = reply(packet, requestContext(largeZone)) as Reply
      assert.deepEqual([flag_tc, answers.length], [true, 0])
      assert.ok(bytes <= limit)
    }
  })

  test('fit into a TCP message', () => {
    const context = requestContext(largeZone, { transport: 'tcp' })
    const addresses = reply(question('db.serf', 'A'), context) as Reply
    assert.equal(addresses.answers?.length, 1000)
    const srv = reply(question('_1._tcp.db.serf', 'SRV'), context) as Reply
    assert.ok(srv.bytes <= 65_535)
    assert.ok((srv.answers?.length ?? 0) > 800, `${srv.answers?.length}`)
  })
})
