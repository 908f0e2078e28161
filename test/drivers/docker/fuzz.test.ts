import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  getMap,
  readFields,
  writeMap,
  writeNumber,
} from '../../../src/drivers/docker/buildkit/protobuf.ts'
import { demux } from '../../../src/drivers/docker/transport/demux.ts'
import { jsonLines } from '../../../src/drivers/docker/transport/json-lines.ts'
import { attempt, fuzz, PARSED_OR_REFUSED, type Random } from '../../support/fuzz.ts'
import { inRandomChunks, mutateBytes } from '../../support/mutate.ts'

const frame = (stream: number, text: string): Buffer =>
  Buffer.concat([
    Buffer.from([stream, 0, 0, 0, 0, 0, 0, Buffer.byteLength(text)]),
    Buffer.from(text),
  ])

const FRAMES = Buffer.concat([frame(1, 'grüße\n'), frame(2, ''), frame(2, 'error'), frame(1, '🦀')])
const LINES = Buffer.from(
  '{"status":"Pulling é","id":"a"}\r\n\n{"aux":{"ID":[1,null]}}\n{"stream":"🦀"}',
)
const MESSAGE = Buffer.concat([writeNumber(1, -1), writeMap(2, { key: 'value', '': 'é' })])

/** Reads the bytes twice, cut differently, and asserts that both give the same. */
const readTwice = async (
  bytes: Buffer,
  random: Random,
  read: (chunks: AsyncIterable<Buffer>, into: unknown[]) => Promise<void>,
): Promise<string> => {
  const readOnce = async () => {
    const items: unknown[] = []
    const outcome = await attempt(
      () => read(inRandomChunks(bytes, random), items),
      'malformed',
      'server',
    )
    return { outcome, items }
  }
  const first = await readOnce()
  assert.deepEqual(await readOnce(), first)
  return first.outcome
}

describe('what an engine sends', () => {
  test('as multiplexed output is split or refused, however it arrives', () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, (random) =>
      readTwice(mutateBytes(FRAMES, random), random, async (chunks, into) => {
        for await (const { stream, data } of demux(chunks, 'logs')) {
          for (const byte of data) into.push(`${stream} ${byte}`)
        }
      }),
    ))

  test('as JSON lines is parsed or refused, however it arrives', () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, (random) =>
      readTwice(mutateBytes(LINES, random), random, async (chunks, into) => {
        for await (const line of jsonLines(chunks, 'pull')) into.push(line)
      }),
    ))

  test('as protobuf is decoded or refused', () =>
    fuzz({ runs: 2_000, outcomes: PARSED_OR_REFUSED }, (random) => {
      try {
        getMap(readFields(mutateBytes(MESSAGE, random)), 2)
        return 'accepted'
      } catch (error) {
        if (/truncated|Unimplemented type|varint/.test(String(error))) return 'refused'
        throw error
      }
    }))
})
