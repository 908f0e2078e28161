import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createProber, type ProberOptions } from '../../../src/cluster/rpc/prober.ts'

type Named = { id: string }
const ROUND_MS = 2_000

/** Probes with a clock of their own; `before` is called at the beginning of each round. */
const rounds = async (
  count: number,
  options: Partial<ProberOptions<Named>> & { members(): readonly Named[] },
  before: (round: number) => void = () => {},
) => {
  const ended = new AbortController()
  let now = 1_000_000
  let round = 0
  const probes = createProber<Named>({
    channel: async () => true,
    gossip: async () => false,
    signal: ended.signal,
    now: () => now,
    wait: async (ms) => {
      now += ms
      if (++round >= count) ended.abort()
      else before(round)
    },
    ...options,
  })
  before(0)
  await probes.run()
  return { ...probes, now }
}

const named = (...ids: string[]): Named[] => ids.map((id) => ({ id }))

describe('probes', () => {
  test('tell who answers on its channel', async () => {
    const probes = await rounds(1, { members: () => named('a') })
    const { channel, reach, misses } = probes.of('a')
    assert.deepEqual([channel, reach, misses], ['ok', 'reachable', 0])
    assert.equal(probes.of('nobody').reach, 'unknown')
  })

  test('take a member for reachable while the port of its gossip answers', async () => {
    const probes = await rounds(3, {
      members: () => named('a', 'plain'),
      channel: ({ id }) => (id === 'plain' ? undefined : Promise.resolve(false)),
      gossip: async () => true,
    })
    assert.deepEqual([probes.of('a').channel, probes.of('a').reach], ['unreachable', 'reachable'])
    assert.deepEqual([probes.of('plain').channel, probes.of('plain').reach], ['none', 'reachable'])
  })

  test('make nobody unreachable by one lost answer, and keep the time of the last one', async () => {
    const misses = async (lost: number) => {
      let isLost = false
      const probes = await rounds(
        1 + lost,
        { members: () => named('a'), channel: async () => !isLost },
        (round) => {
          isLost = round > 0
        },
      )
      return probes.of('a')
    }
    assert.deepEqual([(await misses(1)).channel, (await misses(1)).reach], ['ok', 'reachable'])
    const { channel, reach, answeredAt } = await misses(2)
    assert.deepEqual([channel, reach, answeredAt], ['unreachable', 'unreachable', 1_000_000])
  })

  test('take a failing question for no answer', async () => {
    const fail = async (): Promise<boolean> => {
      throw new Error('no way')
    }
    const members = () => named('a')
    const probes = await rounds(2, { members, channel: fail, gossip: fail })
    assert.equal(probes.of('a').reach, 'unreachable')
  })

  test('ask five members a round, each in its turn, and forget who is gone', async () => {
    // Each new one is put at the end.
    const random = () => 0.999
    const asked: string[][] = []
    let all = named('a', 'b', 'c', 'd', 'e', 'f', 'g')
    const probes = await rounds(
      3,
      {
        members: () => all,
        random,
        channel: async ({ id }) => {
          asked.at(-1)?.push(id)
          return true
        },
      },
      (round) => {
        asked.push([])
        if (round === 2) all = named('b', 'g')
      },
    )
    assert.deepEqual(asked, [
      ['a', 'b', 'c', 'd', 'e'],
      ['f', 'g', 'a', 'b', 'c'],
      ['g', 'b'],
    ])
    assert.equal(probes.of('a').reach, 'unknown')
  })

  test('find out that most do not answer, from three rounds on, since the last good one', async () => {
    const lonely = async (bad: number, silent: string[]) => {
      let isCut = false
      const probes = await rounds(
        1 + bad,
        {
          members: () => named('a', 'b', 'c'),
          channel: async ({ id }) => !(isCut && silent.includes(id)),
        },
        (round) => {
          isCut = round > 0
        },
      )
      return probes.isolatedSince()
    }
    assert.equal(await lonely(2, ['a', 'b']), undefined)
    assert.equal(await lonely(3, ['a', 'b']), 1_000_000)
    assert.equal(await lonely(5, ['a', 'b', 'c']), 1_000_000)
    assert.equal(await lonely(5, ['a']), undefined)
  })

  test('judge a large cluster by 25 of its members, and not by five that stand together', async () => {
    const ids = Array.from({ length: 40 }, (_, at) => `n${at + 10}`)
    const lonely = async (count: number, dead: (at: number) => boolean) => {
      let isCut = false
      const probes = await rounds(
        count,
        {
          members: () => named(...ids),
          // As they come: all of one role in a row.
          random: () => 0.999,
          channel: async ({ id }) => !(isCut && dead(ids.indexOf(id))),
        },
        (round) => {
          isCut = round > 0
        },
      )
      return probes.isolatedSince()
    }
    assert.equal(await lonely(4, (at) => at >= 5 && at < 20 && at % 5 < 3), undefined)
    assert.equal(await lonely(9, () => true), 1_000_000)
  })

  test('ask a large cluster in no order, so that those of one role are not asked together', async () => {
    const asked: string[] = []
    const ids = Array.from({ length: 100 }, (_, at) => `n${at + 100}`)
    await rounds(1, {
      members: () => named(...ids),
      channel: async ({ id }) => {
        asked.push(id)
        return true
      },
    })
    assert.equal(asked.length, 5)
    assert.notDeepEqual([...asked].sort(), ids.slice(0, 5))
  })

  test('begin a round every two seconds, however long the answers take', async () => {
    const waits: number[] = []
    const ended = new AbortController()
    let now = 0
    const probes = createProber<Named>({
      members: () => named('a'),
      channel: async () => {
        now += 700
        return false
      },
      gossip: async () => {
        now += 800
        return false
      },
      signal: ended.signal,
      now: () => now,
      wait: async (ms) => {
        waits.push(ms)
        ended.abort()
      },
    })
    await probes.run()
    assert.deepEqual(waits, [ROUND_MS - 1_500])
  })

  test('give news when somebody is found or lost, and not for each answer', async () => {
    const ended = new AbortController()
    let news = 0
    let isLost = false
    let round = 0
    const probes = createProber<Named>({
      members: () => named('a'),
      channel: async () => !isLost,
      gossip: async () => false,
      signal: ended.signal,
      now: () => 0,
      wait: async () => {
        await new Promise((resolve) => setImmediate(resolve))
        round++
        isLost = round >= 4
        if (round === 8) ended.abort()
      },
    })
    const counting = (async () => {
      for await (const _ of probes.changes(ended.signal)) news++
    })()
    await probes.run()
    await counting
    // Found, lost, and that nobody is left.
    assert.equal(news, 3)
  })
})
