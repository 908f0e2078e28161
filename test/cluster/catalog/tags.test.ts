import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { countMorePorts } from '../../../src/cluster/catalog/more-ports.ts'
import { decodePorts } from '../../../src/cluster/catalog/ports.ts'
import {
  encodeTags,
  MAX_TAGS_BYTES,
  parseTags,
  tagsSize,
} from '../../../src/cluster/catalog/tags.ts'
import { createRandom } from '../../support/random.ts'
import { listedMember, randomPorts } from './random.ts'

const NODE = {
  name: 'mysql-1',
  role: 'mysql',
  serf_ip: '172.17.0.2',
  serf_port: '7946',
  service_ip: '172.17.0.2',
  service_port: '3306',
  ports: { '3306/tcp': ['3306'] },
  timestamp: '1700000000',
}
const asMember = (tags: Record<string, string>) => ({
  name: 'mysql-1.abcdef',
  addr: '172.17.0.2',
  port: 7946,
  tags,
})

describe('tags', () => {
  test('use the names of the 2015 version', () => {
    assert.deepEqual(encodeTags(NODE).tags, {
      name: 'mysql-1',
      role: 'mysql',
      ip: '172.17.0.2',
      serf_port: '7946',
      service: '172.17.0.2',
      service_port: '3306',
      ports: '3306t3306',
      timestamp: '1700000000',
    })
  })

  test('round-trip an advertisement', () => {
    const parsed = parseTags(asMember(encodeTags(NODE).tags))
    assert.deepEqual(parsed, {
      name: 'mysql-1',
      role: 'mysql',
      service: { id: 'mysql-1.abcdef', ...NODE },
    })
  })

  test('have no service fields before there is a service', () => {
    const { service_ip: _, ...early } = NODE
    const { tags, omitted } = encodeTags(early)
    assert.deepEqual(Object.keys(tags), ['name', 'role', 'ip', 'serf_port', 'timestamp'])
    assert.deepEqual(omitted, {})
    assert.deepEqual(parseTags(asMember(tags)), { name: 'mysql-1', role: 'mysql' })
  })

  test('are measured in bytes as Serf encodes them', () => {
    // Measured: with a one-letter key, Serf accepts a value of 505 bytes but not of 506.
    assert.equal(tagsSize({ k: 'x'.repeat(505) }), MAX_TAGS_BYTES)
    assert.equal(tagsSize({}), 2)
    assert.equal(tagsSize({ a: 'x'.repeat(31) }), 2 + 2 + 32)
    assert.equal(tagsSize({ a: 'x'.repeat(32) }), 2 + 2 + 35)
    assert.equal(tagsSize({ a: 'ü' }), 2 + 2 + 3)
    const sixteen = Object.fromEntries(
      Array.from({ length: 16 }, (_, index) => [`${index + 10}`, '']),
    )
    assert.equal(tagsSize(sixteen), 1 + 3 + 16 * (3 + 1))
  })

  test('omit the ports that do not fit, and count them in more_ports', () => {
    const random = createRandom(3)
    let omittedCount = 0
    for (let round = 0; round < 300; round++) {
      const node = {
        ...NODE,
        role: 'r'.repeat(1 + random.below(100)),
        ports: randomPorts(random, 60),
      }
      const { tags, omitted, unadvertised } = encodeTags(node)
      assert.ok(tagsSize(tags) <= MAX_TAGS_BYTES, `${tagsSize(tags)} bytes`)
      const parsed = parseTags(asMember(tags))
      assert.ok('service' in parsed && parsed.service)
      assert.deepEqual({ ...parsed.service.ports, ...omitted }, node.ports)
      assert.deepEqual(unadvertised, {})
      assert.equal(countMorePorts(tags), Object.keys(omitted).length)
      omittedCount += Object.keys(omitted).length
    }
    assert.ok(omittedCount > 100, 'the test covered long port lists')
  })

  test('have no more_ports if the ports fit exactly', () => {
    const ports = (count: number) =>
      Object.fromEntries(
        Array.from({ length: count }, (_, index) => [
          `${10_000 + index}/tcp`,
          [`${10_000 + index}`],
        ]),
      )
    const role = (count: number) =>
      'r'.repeat(
        MAX_TAGS_BYTES - tagsSize(encodeTags({ ...NODE, role: '', ports: ports(count) }).tags) - 2,
      )
    const exact = encodeTags({ ...NODE, role: role(20), ports: ports(20) })
    assert.equal(tagsSize(exact.tags), MAX_TAGS_BYTES)
    assert.deepEqual([exact.omitted, exact.tags['more_ports']], [{}, undefined])
    const over = encodeTags({ ...NODE, role: `${role(20)}r`, ports: ports(20) })
    assert.match(over.tags['more_ports'] ?? '', /^3\./)
    assert.ok(tagsSize(over.tags) <= MAX_TAGS_BYTES)
  })

  test('change when only omitted ports change', () => {
    const ports = randomPorts(createRandom(8), 500)
    const before = encodeTags({ ...NODE, ports })
    const [last = ''] = Object.keys(before.omitted).slice(-1)
    const after = encodeTags({ ...NODE, ports: { ...ports, [last]: ['1'] } })
    assert.equal(after.tags['ports'], before.tags['ports'])
    assert.notEqual(after.tags['more_ports'], before.tags['more_ports'])
  })

  test('do not count ports that cannot be advertised at all', () => {
    const few = encodeTags({ ...NODE, ports: { '80/sctp': ['80'], '81/tcp': ['81'] } })
    assert.deepEqual(few.unadvertised, { '80/sctp': ['80'] })
    assert.deepEqual([few.tags['ports'], few.tags['more_ports']], ['81t81', undefined])
    const ports = Object.fromEntries(
      Array.from({ length: 9_999 }, (_, index) => [`${50_000 + index}/udp`, [`${50_000 + index}`]]),
    )
    const many = encodeTags({ ...NODE, ports })
    const inTags = decodePorts(many.tags['ports'] ?? '')
    assert.deepEqual({ ...inTags, ...many.omitted, ...many.unadvertised }, ports)
    assert.equal(countMorePorts(many.tags), Object.keys(many.omitted).length)
    assert.ok(Object.keys(many.unadvertised).length > 8_000)
  })

  test('have room for the longest names without ports', () => {
    const ip = 'fd00:1111:2222:3333:4444:5555:6666:7777'
    const role = 'r'.repeat(128)
    const { tags } = encodeTags({
      ...NODE,
      name: 'n'.repeat(63),
      role,
      serf_ip: ip,
      service_ip: ip,
    })
    assert.ok(tagsSize(tags) <= MAX_TAGS_BYTES)
  })

  test('that cannot fit cause an error that names the node', () => {
    assert.throws(() => encodeTags({ ...NODE, role: 'r'.repeat(500) }), {
      name: 'CatalogError',
      code: 'tags-too-long',
      message: /mysql-1: they need \d+ bytes, the limit is 512/,
    })
  })

  test('of a plain Serf agent give a member without a service', () => {
    const parsed = parseTags({ ...asMember({}), name: 'laptop' })
    assert.deepEqual(parsed, { name: 'laptop', role: 'no_role' })
  })

  test('with an empty service are accepted and give no service', () => {
    const parsed = parseTags(listedMember(1, { tags: { service: '' } }))
    assert.deepEqual(parsed, { name: 'web-1', role: 'web' })
  })

  test('without a timestamp are refused', () => {
    const { timestamp: _, ...tags } = listedMember(1).tags
    assert.deepEqual(parseTags({ ...listedMember(1), tags }), { refused: 'timestamp' })
  })

  test('with an invalid `more_ports` are refused', () => {
    for (const more_ports of ['', '7', '-1.abcdefgh', '99999.abcdefgh']) {
      assert.deepEqual(parseTags(listedMember(1, { tags: { more_ports } })), {
        refused: 'more_ports',
      })
    }
  })

  test('of the 2015 version, with a fractional timestamp and no name, still give a service', () => {
    const { name: _, ...tags } = listedMember(1, { tags: { timestamp: '1431907200.25' } }).tags
    const parsed = parseTags({ ...listedMember(1), tags })
    assert.ok('service' in parsed)
    assert.equal(parsed.service?.name, listedMember(1).name)
    assert.equal(parsed.service?.timestamp, '1431907200.25')
  })
})
