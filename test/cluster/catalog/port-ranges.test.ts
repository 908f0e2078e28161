import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Ports } from '../../../src/cluster/catalog/node-info.ts'
import {
  advertisablePorts,
  decodeRanges,
  encodeRanges,
  MAX_PORTS_BYTES,
} from '../../../src/cluster/catalog/port-ranges.ts'
import { encodePorts } from '../../../src/cluster/catalog/ports.ts'
import { createRandom } from '../../support/random.ts'
import { randomPorts } from './random.ts'

const unmapped = (protocol: string, first: number, last = first): Ports =>
  Object.fromEntries(
    Array.from({ length: last - first + 1 }, (_, index) => [
      `${first + index}/${protocol}`,
      [`${first + index}`],
    ]),
  )

describe('the range encoding of ports', () => {
  test('writes an unmapped port once, and consecutive ones as a range', () => {
    const ports = {
      ...unmapped('udp', 53),
      ...unmapped('tcp', 53),
      ...unmapped('udp', 10_000, 10_099),
      '15672/tcp': ['32768', '32769'],
    }
    assert.equal(encodeRanges(ports), '53t|53u|10000-10099u|15672t32768,32769')
    assert.deepEqual(decodeRanges(encodeRanges(ports)), ports)
  })

  test('does not merge ports of different protocols, or remapped ones', () => {
    const remapped = { '82/udp': ['83'], '83/udp': ['83', '84'] }
    const ports = { ...unmapped('tcp', 80), ...unmapped('udp', 81), ...remapped }
    assert.equal(encodeRanges(ports), '80t|81u|82u83|83u83,84')
  })

  test('round-trips any ports', () => {
    const random = createRandom(6)
    for (let round = 0; round < 1_000; round++) {
      const first = 1 + random.below(65_000)
      const range = unmapped(random.pick(['tcp', 'udp']), first, first + random.below(50))
      const ports = { ...randomPorts(random, 40), ...range }
      const code = encodeRanges(ports)
      assert.deepEqual(decodeRanges(code), ports)
      assert.ok(code.length <= encodePorts(ports).length)
    }
    assert.deepEqual(decodeRanges(encodeRanges({})), {})
  })

  test('rejects malformed and duplicate entries', () => {
    const malformed = [
      '80',
      't',
      '80-t',
      '-80t',
      '80-80t',
      '81-80t',
      '080t',
      '0-3t',
      '65530-65536u',
    ]
    const doubled = ['80t|80t', '80t|79-81t', '80t80|80t', '80t|', '|', '80t\n', '80-82t80', '80s']
    for (const code of [...malformed, ...doubled, '__proto__', ' 80t', '1-2-3t']) {
      assert.equal(decodeRanges(code), undefined, code)
    }
  })

  test('rejects input that would expand beyond the size limit', () => {
    for (const code of ['1-65535t', '1-9999t|10000-99999u', '1-999t|'.repeat(2_000)]) {
      assert.equal(decodeRanges(code), undefined)
    }
    assert.equal(decodeRanges('9t|'.repeat(MAX_PORTS_BYTES)), undefined)
  })
})

describe('the advertisable ports', () => {
  test('are all that the tag format can express', () => {
    const ports = { ...unmapped('tcp', 1, 500), ...unmapped('udp', 60_000, 60_499) }
    assert.deepEqual(advertisablePorts({ ...ports, '80/sctp': ['80'], '81/sctp': [] }), ports)
  })

  test('are the lowest ones if there are too many', () => {
    const ports = unmapped('tcp', 20_000, 29_999)
    const advertised = advertisablePorts(ports)
    const count = Object.keys(advertised).length
    assert.ok(count > 1_300 && count < 10_000, `${count}`)
    assert.deepEqual(advertised, unmapped('tcp', 20_000, 20_000 + count - 1))
    assert.deepEqual(decodeRanges(encodeRanges(advertised)), advertised)
  })
})
