import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createPendingEvents } from '../../../src/events/bus/emitter.ts'
import { EventError } from '../../../src/events/bus/errors.ts'
import { createEventHistory } from '../../../src/events/bus/history.ts'
import { parseJournalEntry } from '../../../src/events/bus/journal.ts'
import { createQueryRunner } from '../../../src/events/bus/queries/run-query.ts'
import { createEventReceiver, type SerfMessage } from '../../../src/events/bus/receiver.ts'
import type { MemberQueryFilter } from '../../../src/events/bus/types.ts'
import { createRandom } from '../../support/random.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { member, plainMember } from './member.ts'

const TEXTS = [
  '',
  ' ',
  '\u0000',
  'a',
  'web',
  'a|b',
  '.*',
  '^$',
  '\n',
  '(',
  '[',
  'é',
  '__proto__',
  'x'.repeat(600),
]
const ANY: unknown[] = [...TEXTS, 0, 7, null, true, [], {}, [''], { a: '' }, Number.NaN]

test('no random filter sends Serf an empty list or an empty string', async () => {
  const { pick, times, below } = createRandom(7)
  const members = [member('a'), member('b', { role: 'web' }), plainMember('a|b', { '': '' })]
  const text = () => (below(4) === 0 ? pick(ANY) : pick(TEXTS))
  let sent = 0
  for (let round = 0; round < 20_000; round++) {
    const filter: Record<string, unknown> = {}
    if (below(2)) filter['nodes'] = below(5) ? times(3, text) : pick(ANY)
    if (below(2)) filter['role'] = text()
    if (below(2)) {
      const tags = times(3, () => [pick(TEXTS), text()])
      filter['tags'] = below(9) ? Object.fromEntries(tags) : pick(ANY)
    }
    const runQuery = createQueryRunner({
      self: 'a.000001',
      members: () => members,
      serf: () => ({
        query: async function* (request) {
          sent++
          const { filterNodes, filterTags } = request
          const isEmpty = (value: unknown) => typeof value !== 'string' || value === ''
          const label = JSON.stringify(filter)
          if (filterNodes) assert.ok(filterNodes.length > 0 && !filterNodes.some(isEmpty), label)
          if (filterTags) {
            const strings = Object.entries(filterTags).flat()
            assert.ok(strings.length > 0 && !strings.some(isEmpty), label)
          }
          yield* []
        },
      }),
    })
    const request = { name: 'load', payload: Buffer.alloc(0), filter: filter as MemberQueryFilter }
    try {
      for await (const _ of runQuery(request, new AbortController().signal));
    } catch (error) {
      assert.ok(error instanceof EventError, `${JSON.stringify(filter)}: ${error}`)
    }
  }
  assert.ok(sent > 1_000, `${sent} sent`)
})

test('random messages from Serf are dispatched once or rejected, and the history stays valid JSON', () => {
  const { pick, below } = createRandom(8)
  const history = createEventHistory({ log: recordingLogger() })
  const dispatched: string[] = []
  const receiver = createEventReceiver({
    self: 'a',
    history,
    pending: createPendingEvents(() => 0),
    dispatch: ({ id }) => dispatched.push(id),
    answer: async () => {},
    isAlone: () => false,
    isSettled: () => true,
    log: recordingLogger(),
    signal: new AbortController().signal,
  })
  for (let round = 0; round < 4_000; round++) {
    const payload = Buffer.from(Array.from({ length: below(20) }, () => below(256)))
    const ltime = pick([0, 1, round, 2 ** 53, 1.8e19])
    const message: SerfMessage = { type: 'user', name: pick(TEXTS), ltime, payload }
    receiver.message(message)
  }
  assert.equal(new Set(dispatched).size, dispatched.length)
  for (const record of history.since(0))
    assert.deepEqual(JSON.parse(JSON.stringify(record)), record)
})

test('a random journal line parses to an entry or to undefined', () => {
  const { pick, times } = createRandom(9)
  const pieces = ['{', '}', '"kind"', ':', '"event"', ',', 'null', '[', ']', '1', '"state"']
  for (let round = 0; round < 20_000; round++) {
    const entry = parseJournalEntry(times(8, () => pick(pieces)).join(''))
    assert.ok(entry === undefined || typeof entry.kind === 'string')
  }
})
