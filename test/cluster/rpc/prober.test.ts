import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { createProber, type ProberOptions } from '../../../src/cluster/rpc/prober.ts'

type Target = { id: string }
const ROUND_MS = 2_000

/** Runs the prober on a fake clock. `before` is called at the start of each round. */
const runRounds = async (
  count: number,
  options: Partial<ProberOptions<Target>> & { members(): readonly Target[] },
  before: (round: number) => void = () => {},
) => {
  const ended = new AbortController()
  let now = 1_000_000
  let round = 0
  const probes = createProber<Target>({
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

const targets = (...ids: string[]): Target[] => ids.map((id) => ({ id }))

describe('the prober', () => {
  test('records which members answer on their peer channel', async () => {
    const probes = await runRounds(1, { members: () => targets('a') })
    const { channel, reach, misses } = probes.of('a')
    assert.deepEqual([channel, reach, misses], ['ok', 'reachable', 0])
    assert.equal(probes.of('nobody').reach, 'unknown')
  })

  test('counts a member as reachable while its gossip port answers', async () => {
    const probes = await runRounds(3, {
      members: () => targets('a', 'plain'),
      channel: ({ id }) => (id === 'plain' ? undefined : Promise.resolve(false)),
      gossip: async () => true,
    })
    assert.deepEqual([probes.of('a').channel, probes.of('a').reach], ['unreachable', 'reachable'])
    assert.deepEqual([probes.of('plain').channel, probes.of('plain').reach], ['none', 'reachable'])
  })

  test('tolerates one lost answer, and keeps the time of the last answer', async () => {
    const misses = async (lost: number) => {
      let isLost = false
      const probes = await runRounds(
        1 + lost,
        { members: () => targets('a'), channel: async () => !isLost },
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

  test('skips every other round while gossip is calm and all answer', async () => {
    const countProbes = async (isCalm: boolean, answers: boolean) => {
      let count = 0
      const channel = async () => ++count > 0 && answers
      await runRounds(6, { members: () => targets('a'), channel, isCalm: () => isCalm })
      return count
    }
    assert.equal(await countProbes(true, true), 3)
    assert.equal(await countProbes(false, true), 6)
    assert.equal(await countProbes(true, false), 6)
  })

  test('treats a probe that throws as a miss', async () => {
    const fail = async (): Promise<boolean> => {
      throw new Error('no way')
    }
    const members = () => targets('a')
    const probes = await runRounds(2, { members, channel: fail, gossip: fail })
    assert.equal(probes.of('a').reach, 'unreachable')
  })

  test('probes five members per round in rotation, and forgets removed members', async () => {
    // Puts each new member at the end of the rotation.
    const random = () => 0.999
    const probed: string[][] = []
    let current = targets('a', 'b', 'c', 'd', 'e', 'f', 'g')
    const probes = await runRounds(
      3,
      {
        members: () => current,
        random,
        channel: async ({ id }) => {
          probed.at(-1)?.push(id)
          return true
        },
      },
      (round) => {
        probed.push([])
        if (round === 2) current = targets('b', 'g')
      },
    )
    assert.deepEqual(probed, [
      ['a', 'b', 'c', 'd', 'e'],
      ['f', 'g', 'a', 'b', 'c'],
      ['g', 'b'],
    ])
    assert.equal(probes.of('a').reach, 'unknown')
  })

  test('reports isolation after three bad rounds, dated from the last good one', async () => {
    const isolatedSince = async (bad: number, silent: string[]) => {
      let isPartitioned = false
      const probes = await runRounds(
        1 + bad,
        {
          members: () => targets('a', 'b', 'c'),
          channel: async ({ id }) => !(isPartitioned && silent.includes(id)),
        },
        (round) => {
          isPartitioned = round > 0
        },
      )
      return probes.isolatedSince()
    }
    assert.equal(await isolatedSince(2, ['a', 'b']), undefined)
    assert.equal(await isolatedSince(3, ['a', 'b']), 1_000_000)
    assert.equal(await isolatedSince(5, ['a', 'b', 'c']), 1_000_000)
    assert.equal(await isolatedSince(5, ['a']), undefined)
  })

  test('judges a large cluster by a sample of 25 members, not by one batch', async () => {
    const ids = Array.from({ length: 40 }, (_, index) => `n${index + 10}`)
    const isolatedSince = async (count: number, dead: (index: number) => boolean) => {
      let isPartitioned = false
      const probes = await runRounds(
        count,
        {
          members: () => targets(...ids),
          // Unshuffled, so that all members of one role are adjacent.
          random: () => 0.999,
          channel: async ({ id }) => !(isPartitioned && dead(ids.indexOf(id))),
        },
        (round) => {
          isPartitioned = round > 0
        },
      )
      return probes.isolatedSince()
    }
    assert.equal(
      await isolatedSince(4, (index) => index >= 5 && index < 20 && index % 5 < 3),
      undefined,
    )
    assert.equal(await isolatedSince(9, () => true), 1_000_000)
  })

  test('shuffles a large cluster, so that members of one role are not probed together', async () => {
    const probed: string[] = []
    const ids = Array.from({ length: 100 }, (_, index) => `n${index + 100}`)
    await runRounds(1, {
      members: () => targets(...ids),
      channel: async ({ id }) => {
        probed.push(id)
        return true
      },
    })
    assert.equal(probed.length, 5)
    assert.notDeepEqual([...probed].sort(), ids.slice(0, 5))
  })

  test('starts a round every two seconds, however long the probes take', async () => {
    const waits: number[] = []
    const ended = new AbortController()
    let now = 0
    const probes = createProber<Target>({
      members: () => targets('a'),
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

  test('notifies when a verdict changes, not on every answer', async () => {
    const ended = new AbortController()
    let notifications = 0
    let isLost = false
    let round = 0
    const probes = createProber<Target>({
      members: () => targets('a'),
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
      for await (const _ of probes.changes(ended.signal)) notifications++
    })()
    await probes.run()
    await counting
    // Reachable, unreachable, isolated.
    assert.equal(notifications, 3)
  })
})
