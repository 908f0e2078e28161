import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { digestPorts } from '../../../src/cluster/catalog/more-ports.ts'
import type { Ports } from '../../../src/cluster/catalog/node-info.ts'
import {
  encodeChunkRequest,
  encodePortChunk,
  parseChunkRequest,
  parsePortChunk,
} from '../../../src/cluster/catalog/port-chunks.ts'
import { advertisablePorts, decodeRanges } from '../../../src/cluster/catalog/port-ranges.ts'
import { createRandom } from '../../support/random.ts'
import { randomPorts } from './random.ts'

const bytes = (text: string) => Buffer.from(text)

/** Reads all chunks in order, as one node does from another. */
const readAll = (ports: Ports, digest: string): { code: string; parts: number } => {
  let code = ''
  let parts = 0
  for (let from: number | undefined = 0; from !== undefined; parts++) {
    const request = parseChunkRequest(JSON.parse(encodeChunkRequest({ digest, from })))
    const answer = encodePortChunk(request!, ports)
    assert.ok(answer && answer.length <= 844, `${answer?.length} bytes`)
    const chunk = parsePortChunk(bytes(answer), from)
    assert.ok(chunk, answer)
    code += chunk.code
    from = chunk.next
  }
  return { code, parts }
}

describe('port chunks', () => {
  test('reassemble to the original ports, however many there are', () => {
    const random = createRandom(7)
    for (const maxPorts of [0, 1, 10, 100, 500, 1_000, 5_000]) {
      const ports = advertisablePorts(randomPorts(random, maxPorts))
      const { code } = readAll(ports, digestPorts(ports))
      assert.deepEqual(decodeRanges(code), ports)
    }
  })

  test('number one for a range of 500 ports, and five for 500 scattered ones', () => {
    const portsWithStep = (step: number) =>
      Object.fromEntries(
        Array.from({ length: 500 }, (_, index) => {
          const port = `${20_000 + index * step}`
          return [`${port}/${index % 2 && step > 1 ? 'udp' : 'tcp'}`, [port]]
        }),
      )
    assert.equal(readAll(portsWithStep(1), digestPorts(portsWithStep(1))).parts, 1)
    assert.equal(readAll(portsWithStep(2), digestPorts(portsWithStep(2))).parts, 5)
  })

  test('are not sent if the digest does not match', () => {
    const ports = { '80/tcp': ['80'] }
    assert.equal(
      encodePortChunk({ digest: digestPorts({ '81/tcp': ['81'] }), from: 0 }, ports),
      undefined,
    )
    assert.equal(encodePortChunk({ digest: digestPorts(ports), from: 9_999 }, ports), '{"code":""}')
  })

  test('are requested by digest and offset only', () => {
    for (const invalid of [undefined, null, 7, 'x', [], {}, { digest: 'x' }, { from: 0 }]) {
      assert.equal(parseChunkRequest(invalid), undefined)
    }
    for (const from of [-1, 0.5, '0', 16_385, Number.NaN, null]) {
      assert.equal(parseChunkRequest({ digest: 'x', from }), undefined)
    }
    assert.deepEqual(parseChunkRequest({ digest: 'x', from: 820, more: 1 }), {
      digest: 'x',
      from: 820,
    })
  })

  test('are refused if they are malformed, tiny, oversized or out of sequence', () => {
    const invalid = ['', 'null', '[]', '{}', '7', '{"code":7}', '{"code":"80t"', '"code"', '\xff']
    for (const answer of invalid) {
      assert.equal(parsePortChunk(bytes(answer), 820), undefined, answer)
    }
    assert.equal(parsePortChunk(bytes('{"code":"","next":820}'), 820), undefined)
    assert.equal(parsePortChunk(bytes('{"code":"80t","next":823}'), 820), undefined, 'too short')
    assert.equal(parsePortChunk(bytes(`{"code":"${'80t|'.repeat(300)}"}`), 0), undefined)
    const code = '80t|'.repeat(200)
    for (const next of [0, 799, 801, '800', 1e9, null]) {
      assert.equal(parsePortChunk(bytes(JSON.stringify({ code, next })), 0), undefined)
    }
    const good = { code, next: 800 }
    assert.deepEqual(parsePortChunk(bytes(JSON.stringify(good)), 0), good)
    assert.deepEqual(parsePortChunk(bytes('{"code":"80t"}'), 820), { code: '80t' })
  })
})
