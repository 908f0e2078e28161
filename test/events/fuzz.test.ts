import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import {
  encodeReference,
  parseReference,
  payloadDigest,
} from '../../src/events/bus/large-payloads/payload-reference.ts'
import { parseLine } from '../../src/events/bus/pipe.ts'
import { parseModuleMessage } from '../../src/events/handlers/module/parse-module-message.ts'
import { attempt, fuzz, PARSED_OR_REFUSED, type Random } from '../support/fuzz.ts'
import { mutateBytes, mutateText, mutateValue } from '../support/mutate.ts'

const MODULE_MESSAGES = [
  { type: 'ready', keys: ['user:deploy'] },
  { type: 'done', seq: 1, answer: 'yes' },
  { type: 'call', id: 2, method: 'raise', args: ['deploy', { to: 'web' }] },
]
const REFERENCE = encodeReference({
  digest: payloadDigest(Buffer.of()),
  bytes: 70_000,
  origin: 'web.c0ffee',
})

const mutateJson = (value: object, random: Random): string =>
  random.below(2) === 0
    ? mutateText(JSON.stringify(value), random)
    : JSON.stringify(mutateValue(value, random))

describe('a changed', () => {
  test("line in a child's pipe is an event or is refused", () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, (random) => {
      const line = mutateJson(['deploy', { to: ['web', 1] }], random)
      return attempt(() => assert.equal(typeof parseLine(line).name, 'string'), 'line')
    }))

  test("message of a handler's module is valid or is refused", () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, (random) =>
      attempt(() => parseModuleMessage(mutateJson(random.pick(MODULE_MESSAGES), random)), 'wire'),
    ))

  test('reference to a large payload is refused, or encodes back to the same bytes', () =>
    fuzz({ runs: 1_000, outcomes: PARSED_OR_REFUSED }, (random) => {
      const bytes = mutateBytes(REFERENCE, random)
      const reference = parseReference(bytes)
      if (reference) assert.deepEqual(encodeReference(reference), bytes)
      return reference ? 'accepted' : 'refused'
    }))
})
