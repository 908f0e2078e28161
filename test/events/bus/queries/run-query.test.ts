import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Member } from '../../../../src/cluster/catalog/member.ts'
import { createQueryRunner } from '../../../../src/events/bus/queries/run-query.ts'
import type { MemberQueryRecord } from '../../../../src/events/bus/types.ts'
import { member, plainMember } from '../member.ts'
import { runFakeQuery, type ScriptedReply, TEN_MINUTES_MS } from './fake-query.ts'

const [a, b, c] = [member('a'), member('b'), member('c')]

describe('running a query', () => {
  test('ends as soon as every live member has responded, and yields no empty responses', async () => {
    const { answers, end, closedStreams } = await runFakeQuery(
      [a, b, c, member('d', { status: 'failed' })],
      [{ from: a.id, text: '1' }, { from: b.id }, { from: c.id, text: '3', afterMs: 20 }],
    )
    assert.deepEqual(answers, ['a 1', 'c 3'])
    assert.deepEqual(end, { type: 'end', answered: 2, none: 1, silent: [] })
    assert.deepEqual(closedStreams, [true])
  })

  test('names the members that stayed silent until the timeout', async () => {
    const { silent, answers } = await runFakeQuery([a, b, c], [{ from: b.id, text: 'x' }], {
      doneMs: 50,
    })
    assert.deepEqual([answers, silent], [['b x'], ['a', 'c']])
  })

  test('does not wait for a member that fails meanwhile, and names it', async () => {
    const memberLists: Member[][] = [
      [a, b],
      [a, b],
      [a, { ...b, status: 'failed' }],
    ]
    const { silent } = await runFakeQuery(
      () => memberLists.shift() ?? [a],
      [{ from: a.id, text: 'x' }],
    )
    assert.deepEqual(silent, ['b'])
  })

  test('does not wait for plain Serf agents unless they are named, but takes their answers', async () => {
    const plain = plainMember('old', { role: 'web' })
    const early = await runFakeQuery(
      [a, plain],
      [
        { from: 'old', text: 'hi' },
        { from: a.id, afterMs: 10 },
      ],
    )
    assert.deepEqual([early.answers, early.silent], [['old hi'], []])
    const unanswered = await runFakeQuery([a, plain], [{ from: a.id }])
    assert.deepEqual([unanswered.answers, unanswered.silent], [[], []])
    const named = await runFakeQuery([a, plain], [], { filter: { nodes: ['old'] }, doneMs: 30 })
    assert.deepEqual(named.silent, ['old'])
    const unmatched = await runFakeQuery([a, plain], [{ from: 'old', text: 'hi', afterMs: 20 }], {
      filter: { tags: { role: 'web', kind: 'x' } },
    })
    assert.deepEqual(unmatched.answers, [], 'no member has both tags')
    const tagged = plainMember('old', { kind: 'x' })
    const only = await runFakeQuery([a, tagged], [{ from: 'old', text: 'hi', afterMs: 20 }], {
      filter: { tags: { kind: 'x' } },
    })
    assert.deepEqual(only.answers, ['old hi'], 'it is the only recipient')
  })

  test('sends nothing and ends at once when no member matches', async () => {
    const { requests, end } = await runFakeQuery([a], [], { filter: { role: 'db' } })
    assert.deepEqual(requests, [])
    assert.deepEqual(end, { type: 'end', answered: 0, none: 0, silent: [] })
  })

  test('does not wait for the next liveness check once all have responded', async () => {
    let reads = 0
    const members = () => {
      reads++
      return [a]
    }
    const { answers } = await runFakeQuery(members, [{ from: a.id, text: '1' }], {
      livenessCheckMs: TEN_MINUTES_MS,
    })
    assert.deepEqual([answers, reads], [['a 1'], 1])
  })

  test('takes only the first answer of each member', async () => {
    const twice = [{ from: a.id, text: '1' }, { from: a.id, text: '2' }, { from: b.id }]
    assert.deepEqual((await runFakeQuery([a, b], twice)).answers, ['a 1'])
  })

  test('retries by name for members that have not acknowledged it', async () => {
    const replies: ScriptedReply[] = [{ from: a.id, type: 'ack' }, { from: b.id }]
    const times = { retryAfterMs: 500, doneMs: 1_500, timeoutMs: 5_000 }
    const { requests, silent } = await runFakeQuery([a, b, c], replies, {
      ...times,
      filter: { role: 'web' },
    })
    const [first, retry, ...more] = requests
    assert.deepEqual(first?.filterTags, { role: '^web$' })
    assert.deepEqual([retry?.filterNodes, retry?.timeoutMs, more], [[c.id], 4_500, []])
    assert.deepEqual([retry?.name, retry?.filterTags], ['load', undefined])
    assert.deepEqual(silent, ['a', 'c'])
  })

  test('retries for as many members as fit next to the payload', async () => {
    const many = Array.from({ length: 60 }, (_, i) => member(`${i}-${'x'.repeat(40)}`))
    const payload = Buffer.alloc(700)
    const { requests } = await runFakeQuery(many, [], { retryAfterMs: 10, doneMs: 1_000, payload })
    const names = requests[1]?.filterNodes ?? []
    assert.deepEqual(
      names,
      many.slice(0, 3).map(({ id }) => id),
    )
  })

  test('escapes the name of an unknown responder', async () => {
    const { answers } = await runFakeQuery(
      [a],
      [{ from: 'x\n\u001b[2J', text: 'hi' }, { from: a.id }],
    )
    assert.deepEqual(answers, ['x\\n\\x1b[2J hi'])
  })

  test('ends without a summary when it is aborted', async () => {
    const stop = new AbortController()
    setTimeout(() => stop.abort(), 20)
    const { end, closedStreams } = await runFakeQuery([a, b], [{ from: a.id }], {
      signal: stop.signal,
    })
    assert.deepEqual([end, closedStreams], [undefined, [true]])
  })

  test('fails with `lost` when the stream ends early', async () => {
    const runQuery = createQueryRunner({
      self: 'a.000001',
      serf: () => ({
        query: async function* () {
          yield { type: 'response' as const, from: a.id, payload: Buffer.from('1') }
        },
      }),
      members: () => [a, b],
    })
    const answers: MemberQueryRecord[] = []
    const collect = async (): Promise<void> => {
      const { signal } = new AbortController()
      const request = { name: 'load', payload: Buffer.alloc(0) }
      for await (const record of runQuery(request, signal)) answers.push(record)
    }
    await assert.rejects(collect, { name: 'EventError', code: 'lost', retryable: true })
    assert.deepEqual(
      answers.map(({ type }) => type),
      ['answer'],
    )
  })

  test('passes on the error when Serf is unavailable', async () => {
    const runQuery = createQueryRunner({
      self: 'a.000001',
      serf: () => {
        throw new Error('serf is not running')
      },
      members: () => [a],
    })
    const request = { name: 'load', payload: Buffer.alloc(0) }
    const records = runQuery(request, new AbortController().signal)[Symbol.asyncIterator]()
    await assert.rejects(records.next(), /serf is not running/)
  })
})
