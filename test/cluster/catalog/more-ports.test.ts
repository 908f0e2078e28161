import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  countMorePorts,
  decodeMorePorts,
  digestPorts,
  encodeMorePorts,
  findIncompletePorts,
  verifyPorts,
} from '../../../src/cluster/catalog/more-ports.ts'
import type { Ports } from '../../../src/cluster/catalog/node-info.ts'
import { encodeRanges } from '../../../src/cluster/catalog/port-ranges.ts'

const ALL = { '53/udp': ['53'], '80/tcp': ['8080'], '81/tcp': ['81'] }
const tags = { ports: '53u53', more_ports: encodeMorePorts(2, ALL) }
const incomplete = findIncompletePorts('web-1.000001', tags)!

describe('the more_ports tag', () => {
  test('has the number of omitted ports, and a digest that covers all ports', () => {
    assert.match(tags.more_ports, /^2\.[\w-]{8}$/)
    assert.deepEqual(decodeMorePorts(tags.more_ports), { omitted: 2, digest: digestPorts(ALL) })
    const others: Ports[] = [{ '81/tcp': ['82'] }, { '81/udp': ['81'] }, { '53/udp': ['54'] }]
    for (const other of others) {
      assert.notEqual(digestPorts({ ...ALL, ...other }), digestPorts(ALL))
    }
    const reversed = Object.fromEntries(Object.entries(ALL).reverse())
    assert.equal(digestPorts(reversed), digestPorts(ALL))
  })

  test('is ignored if it is malformed', () => {
    const wrong = ['', '2', '2.', '.abcdefgh', '0.abcdefgh', '-1.abcdefgh', '02.abcdefgh']
    const more = ['10000.abcdefgh', '2.abcdefg', '2.abcdefghi', '2.abc/efgh', '2.abcdefgh\n']
    for (const tag of [...wrong, ...more, '__proto__']) {
      assert.equal(decodeMorePorts(tag), undefined, tag)
      assert.equal(countMorePorts({ more_ports: tag }), 0)
    }
  })

  test('gives the number of omitted ports for display', () => {
    assert.equal(countMorePorts(tags), 2)
    assert.equal(countMorePorts({ ports: '53u53' }), 0)
  })

  test('determines which ports to fetch, and none are fetched without it', () => {
    assert.deepEqual(incomplete, { id: 'web-1.000001', count: 3, digest: digestPorts(ALL) })
    assert.equal(findIncompletePorts('web-1.000001', { ports: '53u53' }), undefined)
  })
})

describe("a member's answer", () => {
  test('is accepted if it matches the tags, protocols included', () => {
    assert.deepEqual(verifyPorts(incomplete, encodeRanges(ALL)), ALL)
    assert.ok(Object.isFrozen(verifyPorts(incomplete, encodeRanges(ALL))))
  })

  test('is refused otherwise', () => {
    const others = [{ ...ALL, '82/tcp': ['82'] }, { ...ALL, '80/tcp': ['8081'] }, {}]
    const codes = [...others.map(encodeRanges), '', 'x', '80t|81t|82t', '1-65535t']
    for (const code of codes) assert.equal(verifyPorts(incomplete, code), undefined, code)
    assert.equal(verifyPorts({ ...incomplete, count: 4 }, encodeRanges(ALL)), undefined)
  })
})
