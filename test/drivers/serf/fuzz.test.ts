import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { decodeMulti, encode } from '@msgpack/msgpack'
import { decodeValues } from '../../../src/drivers/serf/codec.ts'
import { join } from '../../../src/drivers/serf/commands/join.ts'
import { listKeys } from '../../../src/drivers/serf/commands/keys.ts'
import { members } from '../../../src/drivers/serf/commands/members.ts'
import { query } from '../../../src/drivers/serf/commands/query.ts'
import { stats } from '../../../src/drivers/serf/commands/stats.ts'
import { stream } from '../../../src/drivers/serf/commands/stream.ts'
import { parseLogLine } from '../../../src/drivers/serf/log-line.ts'
import { attempt, fuzz, PARSED_OR_REFUSED, type Random } from '../../support/fuzz.ts'
import { inRandomChunks, mutateBytes, mutateText, mutateValue } from '../../support/mutate.ts'
import { captured, capturedOld } from './captured.ts'

type Parser = (body: unknown) => unknown

const RESPONSES: readonly [Buffer, Parser][] = [
  [captured.members, members.response!],
  [capturedOld.members, members.response!],
  [captured.userEvent, stream.record],
  [captured.queryEvent, stream.record],
  [captured.queryDone, query.record],
  [captured.listKeys, listKeys.response!],
  [captured.stats, stats.response!],
  [captured.join, join.response!],
]

const LOG_LINES = [
  '2026/01/01 00:00:00 [INFO] serf: EventMemberJoin: web-1.3fa9c1 10.0.0.1',
  '[ERR] memberlist: failed to receive: No installed keys could decrypt the message from=10.0.0.9:51',
  '[INFO] memberlist: Suspect web-1.3fa9c1 has failed, no acks received',
]

const parseResponse = async (bytes: Buffer, parse: Parser, random: Random): Promise<unknown> => {
  const values: unknown[] = []
  for await (const value of decodeValues(inRandomChunks(bytes, random))) values.push(value)
  return parse(values[1])
}

describe('what Serf sends', () => {
  test('is parsed or refused as malformed, whatever its bytes and however they arrive', () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, async (random) => {
      const [original, parse] = random.pick(RESPONSES)
      const bytes = mutateBytes(original, random)
      const results: unknown[] = []
      const receive = () =>
        attempt(async () => results.push(await parseResponse(bytes, parse, random)), 'malformed')
      const outcome = await receive()
      assert.equal(await receive(), outcome)
      assert.deepEqual(results[0], results[1])
      return outcome
    }))

  test('is parsed or refused as malformed, whatever its structure', () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, (random) => {
      const [original, parse] = random.pick(RESPONSES)
      const [header, body] = decodeMulti(original)
      const bytes = Buffer.concat([encode(header), encode(mutateValue(body as object, random))])
      return attempt(() => parseResponse(bytes, parse, random), 'malformed')
    }))

  test('in its log names only members that can exist', () =>
    fuzz({ runs: 2_000, outcomes: ['member', 'refused', 'suspect', 'other'] }, (random) => {
      const line = parseLogLine(mutateText(random.pick(LOG_LINES), random))
      if (line.type === 'member') assert.match(line.name ?? 'none', /^[\w.-]{1,128}$/)
      if (line.type === 'suspect') assert.match(line.id, /^[\w.-]{1,128}$/)
      return line.type
    }))
})
