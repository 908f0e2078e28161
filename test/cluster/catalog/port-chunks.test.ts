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
import { createRandom, randomPorts } from './random.ts'

const bytes = (text: string) => Buffer.from(text)

/** All parts one after another, as one node reads them from another. */
const readAll = (ports: Ports, digest: string): { code: string; parts: number } => {
  let code = ''
  let parts = 0
  for (let from: number | undefined = 0; from !== undefined; parts++) {
    const asked = parseChunkRequest(JSON.parse(encodeChunkRequest({ digest, from })))
    const answer = encodePortChunk(asked!, ports)
    assert.ok(answer && answer.length <= 844, `${answer?.length} bytes`)
    const part = parsePortChunk(bytes(answer), from)
    assert.ok(part, answer)
    code += part.code
    from = part.next
  }
  return { code, parts }
}

describe('ports in parts', () => {
  test('are together what they were, however many', () => {
    const chance = createRandom(7)
    for (const most of [0, 1, 10, 100, 500, 1_000, 5_000]) {
      const ports = advertisablePorts(randomPorts(chance, most))
      const { code } = readAll(ports, digestPorts(ports))
      assert.deepEqual(decodeRanges(code), ports)
    }
  })

  test('are few: one for a range, five for 500 ports of which no two are neighbours', () => {
    const each = (step: number) =>
      Object.fromEntries(
        Array.from({ length: 500 }, (_, at) => {
          const port = `${20_000 + at * step}`
          return [`${port}/${at % 2 && step > 1 ? 'udp' : 'tcp'}`, [port]]
        }),
      )
    assert.equal(readAll(each(1), digestPorts(each(1))).parts, 1)
    assert.equal(readAll(each(2), digestPorts(each(2))).parts, 5)
  })

  test('are not given when they are others than those asked for', () => {
    const ports = { '80/tcp': ['80'] }
    assert.equal(
      encodePortChunk({ digest: digestPorts({ '81/tcp': ['81'] }), from: 0 }, ports),
      undefined,
    )
    assert.equal(encodePortChunk({ digest: digestPorts(ports), from: 9_999 }, ports), '{"code":""}')
  })

  test('are asked for by a digest and a place, and by nothing else', () => {
    for (const wrong of [undefined, null, 7, 'x', [], {}, { digest: 'x' }, { from: 0 }]) {
      assert.equal(parseChunkRequest(wrong), undefined)
    }
    for (const from of [-1, 0.5, '0', 16_385, Number.NaN, null]) {
      assert.equal(parseChunkRequest({ digest: 'x', from }), undefined)
    }
    assert.deepEqual(parseChunkRequest({ digest: 'x', from: 820, more: 1 }), {
      digest: 'x',
      from: 820,
    })
  })

  test('of a liar are refused, and lead neither back nor on for ever', () => {
    const wrong = ['', 'null', '[]', '{}', '7', '{"code":7}', '{"code":"80t"', '"code"', '\xff']
    for (const answer of wrong) {
      assert.equal(parsePortChunk(bytes(answer), 820), undefined, answer)
    }
    assert.equal(parsePortChunk(bytes('{"code":"","next":820}'), 820), undefined)
    assert.equal(parsePortChunk(bytes('{"code":"80t","next":823}'), 820), undefined, 'a crumb')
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
