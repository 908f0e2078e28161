import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { Member } from '../../../../src/cluster/catalog/member.ts'
import { createQueryRunner } from '../../../../src/events/bus/queries/run-query.ts'
import type { MemberQueryRecord } from '../../../../src/events/bus/types.ts'
import { member, plainMember } from '../member.ts'
import { runFakeQuery, type ScriptedReply, TEN_MINUTES_MS } from './fake-query.ts'

const [a, b, c] = [member('a'), member('b'), member('c')]

describe('asking', () => {
  test('ends as soon as every live member has answered; nobody hears of those that have none', async () => {
    const { answers, end, left } = await runFakeQuery(
      [a, b, c, member('d', { status: 'failed' })],
      [{ from: a.id, text: '1' }, { from: b.id }, { from: c.id, text: '3', afterMs: 20 }],
    )
    assert.deepEqual(answers, ['a 1', 'c 3'])
    assert.deepEqual(end, { type: 'end', answered: 2, none: 1, silent: [] })
    assert.deepEqual(left, [true])
  })

  test('names those who were silent when the time is over', async () => {
    const { silent, answers } = await runFakeQuery([a, b, c], [{ from: b.id, text: 'x' }], {
      doneMs: 50,
    })
    assert.deepEqual([answers, silent], [['b x'], ['a', 'c']])
  })

  test('does not wait for a member that dies meanwhile, and names it', async () => {
    const looks: Member[][] = [
      [a, b],
      [a, b],
      [a, { ...b, status: 'failed' }],
    ]
    const { silent } = await runFakeQuery(() => looks.shift() ?? [a], [{ from: a.id, text: 'x' }])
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
    const unheard = await runFakeQuery([a, plain], [{ from: a.id }])
    assert.deepEqual([unheard.answers, unheard.silent], [[], []])
    const named = await runFakeQuery([a, plain], [], { filter: { nodes: ['old'] }, doneMs: 30 })
    assert.deepEqual(named.silent, ['old'])
    const alone = await runFakeQuery([a, plain], [{ from: 'old', text: 'hi', afterMs: 20 }], {
      filter: { tags: { role: 'web', kind: 'x' } },
    })
    assert.deepEqual(alone.answers, [], 'nobody has both tags')
    const tagged = plainMember('old', { kind: 'x' })
    const only = await runFakeQuery([a, tagged], [{ from: 'old', text: 'hi', afterMs: 20 }], {
      filter: { tags: { kind: 'x' } },
    })
    assert.deepEqual(only.answers, ['old hi'], 'nobody else is asked')
  })

  test('of nobody sends nothing and ends at once', async () => {
    const { requests, end } = await runFakeQuery([a], [], { filter: { role: 'db' } })
    assert.deepEqual(requests, [])
    assert.deepEqual(end, { type: 'end', answered: 0, none: 0, silent: [] })
  })

  test('does not wait for its next look at the members once all have answered', async () => {
    let looks = 0
    const members = () => {
      looks++
      return [a]
    }
    const { answers } = await runFakeQuery(members, [{ from: a.id, text: '1' }], {
      lookMs: TEN_MINUTES_MS,
    })
    assert.deepEqual([answers, looks], [['a 1'], 1])
  })

  test('takes the first answer of each, whoever repeats it', async () => {
    const twice = [{ from: a.id, text: '1' }, { from: a.id, text: '2' }, { from: b.id }]
    assert.deepEqual((await runFakeQuery([a, b], twice)).answers, ['a 1'])
  })

  test('goes once more to those who have not heard it, by name', async () => {
    const said: ScriptedReply[] = [{ from: a.id, type: 'ack' }, { from: b.id }]
    const times = { againMs: 500, doneMs: 1_500, timeoutMs: 5_000 }
    const { requests, silent } = await runFakeQuery([a, b, c], said, {
      ...times,
      filter: { role: 'web' },
    })
    const [first, again, ...more] = requests
    assert.deepEqual(first?.filterTags, { role: '^web$' })
    assert.deepEqual([again?.filterNodes, again?.timeoutMs, more], [[c.id], 4_500, []])
    assert.deepEqual([again?.name, again?.filterTags], ['load', undefined])
    assert.deepEqual(silent, ['a', 'c'])
  })

  test('names as many once more as have room beside the payload', async () => {
    const many = Array.from({ length: 60 }, (_, at) => member(`${at}-${'x'.repeat(40)}`))
    const payload = Buffer.alloc(700)
    const { requests } = await runFakeQuery(many, [], { againMs: 10, doneMs: 1_000, payload })
    const names = requests[1]?.filterNodes ?? []
    assert.deepEqual(
      names,
      many.slice(0, 3).map(({ id }) => id),
    )
  })

  test('shows an answer of a stranger with its name made safe', async () => {
    const { answers } = await runFakeQuery(
      [a],
      [{ from: 'x\n\u001b[2J', text: 'hi' }, { from: a.id }],
    )
    assert.deepEqual(answers, ['x\\n\\x1b[2J hi'])
  })

  test('ends without a word when it is given up', async () => {
    const gone = new AbortController()
    setTimeout(() => gone.abort(), 20)
    const { end, left } = await runFakeQuery([a, b], [{ from: a.id }], { signal: gone.signal })
    assert.deepEqual([end, left], [undefined, [true]])
  })

  test('says that serf is away when its answers end before their time', async () => {
    const asking = createQueryRunner({
      self: 'a.000001',
      serf: () => ({
        query: async function* () {
          yield { type: 'response' as const, from: a.id, payload: Buffer.from('1') }
        },
      }),
      members: () => [a, b],
    })
    const answers: MemberQueryRecord[] = []
    const all = async (): Promise<void> => {
      const { signal } = new AbortController()
      const request = { name: 'load', payload: Buffer.alloc(0) }
      for await (const record of asking(request, signal)) answers.push(record)
    }
    await assert.rejects(all, { name: 'EventError', code: 'lost', retryable: true })
    assert.deepEqual(
      answers.map(({ type }) => type),
      ['answer'],
    )
  })

  test('hands on why serf cannot be asked', async () => {
    const asking = createQueryRunner({
      self: 'a.000001',
      serf: () => {
        throw new Error('serf is not running')
      },
      members: () => [a],
    })
    const request = { name: 'load', payload: Buffer.alloc(0) }
    const records = asking(request, new AbortController().signal)[Symbol.asyncIterator]()
    await assert.rejects(records.next(), /serf is not running/)
  })
})
