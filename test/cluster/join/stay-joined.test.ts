import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type StayJoinedOptions, stayJoined } from '../../../src/cluster/join/stay-joined.ts'
import { deferred } from '../../../src/lib/async.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

type TestMember = { id: string; name: string; addr: string; port: number; status: string }
const member = (n: number, status = 'alive'): TestMember => ({
  id: `m${n}`,
  name: `n${n}`,
  addr: `10.0.0.${n}`,
  port: 7946,
  status,
})

const LONG_AGO = 1_000_000_000
const lost =
  (n: number, ageMs = 10_000) =>
  () => [{ addr: `10.0.0.${n}`, port: 7946, lostAt: LONG_AGO - ageMs }]

/** Runs `count` rounds, and returns the joined addresses and the requested waits. */
const runRounds = async (
  count: number,
  options: Partial<StayJoinedOptions>,
  ended = new AbortController(),
) => {
  const joined: string[] = []
  const waits: number[] = []
  const log = recordingLogger()
  let now = LONG_AGO
  await stayJoined({
    self: 'm1',
    join: async (addresses) => joined.push(...addresses),
    members: () => [member(1)],
    changes: async function* () {},
    seeds: async () => ({ addresses: [], remembered: [], unknown: [] }),
    hasPeer: true,
    lost: () => [],
    now: () => now,
    sleep: async () => {},
    wait: async (ms) => {
      waits.push(ms)
      now += ms
      if (waits.length === count) ended.abort()
    },
    reachable: async () => true,
    random: () => 0.5,
    onProblem: () => {},
    log,
    signal: ended.signal,
    ...options,
  })
  return { joined, waits, log }
}

const seeds = async () => ({
  addresses: ['10.0.0.2:7946', '10.0.0.1:7946'],
  remembered: ['10.0.0.9:7946'],
  unknown: [],
})

const warnings = (log: ReturnType<typeof recordingLogger>): string[] =>
  log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message)

describe('stayJoined', () => {
  test('joins seeds and remembered peers frequently while alone, but never itself', async () => {
    const { joined, waits } = await runRounds(2, { seeds })
    const round = ['10.0.0.2:7946', '10.0.0.9:7946']
    assert.deepEqual(joined, [...round, ...round])
    assert.ok(waits.every((ms) => ms <= 1_000))
  })

  test('exchanges state with a new member soon, then at growing intervals', async () => {
    const { joined, waits } = await runRounds(5, { seeds, members: () => [member(1), member(2)] })
    assert.deepEqual(
      joined,
      Array.from({ length: 5 }, () => '10.0.0.2:7946'),
    )
    assert.deepEqual(waits, [3_000, 5_000, 30_000, 30_000, 30_000])
  })

  test('does not join a member that is stopping without ever having had a service', async () => {
    const members = () => [member(1), { ...member(2), tags: { stopping: '1' } }]
    const { joined } = await runRounds(3, { members, seeds })
    assert.deepEqual(joined, [])
  })

  test('tries every few seconds while a member is lost, until it is back', async () => {
    const members = () => [member(1), member(2), member(3, 'failed')]
    const { waits, joined } = await runRounds(2, { seeds, members, lost: lost(3) })
    assert.ok(waits.every((ms) => ms <= 5_000))
    // A single exchange only lets both sides refute that they are dead.
    assert.equal(joined.filter((address) => address === '10.0.0.3:7946').length, 6)
    let joins = 0
    await runRounds(1, {
      seeds,
      members,
      lost: () => (joins < 2 ? lost(3)() : []),
      join: async () => ++joins,
      random: () => 0,
      now: () => 0,
    })
    assert.ok(joins <= 3)
  })

  test('joins at most five lost members per round, in rotation', async () => {
    const many = Array.from({ length: 12 }, (_, index) => lost(index + 10)()).flat()
    const { joined } = await runRounds(3, {
      members: () => [member(1), member(2)],
      lost: () => many,
    })
    const joinedLost = joined.filter((address) => address !== '10.0.0.2:7946')
    // Each is joined three times, because it does not come back.
    assert.equal(joinedLost.length, 3 * 15)
    assert.equal(new Set(joinedLost).size, 12)
  })

  test('retries a long-lost member less often, but never stops', async () => {
    const attemptTimes = async (ageMs: number): Promise<number[]> => {
      const attempts: number[] = []
      let now = LONG_AGO
      let waited = 0
      const ended = new AbortController()
      await runRounds(
        0,
        {
          members: () => [member(1), member(2)],
          lost: lost(3, ageMs),
          now: () => now,
          reachable: async (address) => {
            if (address === '10.0.0.3:7946') attempts.push(now - LONG_AGO)
            return false
          },
          wait: async (ms) => {
            now += ms
            if (++waited === 60) ended.abort()
          },
        },
        ended,
      )
      return attempts
    }
    const gaps = (attempts: readonly number[]): number[] =>
      attempts.slice(1).map((ms, n) => ms - attempts[n]!)
    assert.ok(gaps(await attemptTimes(2 * 3_600_000)).every((ms) => ms >= 12_000 && ms <= 15_000))
    const afterDays = gaps(await attemptTimes(400 * 86_400_000))
    assert.ok(afterDays.length >= 1 && afterDays.every((ms) => ms >= 300_000 && ms <= 315_000))
  })

  test('exchanges state at once when it is woken, since Serf may have restarted', async () => {
    let now = LONG_AGO
    let waited = 0
    const ended = new AbortController()
    const { joined } = await runRounds(
      0,
      {
        members: () => [member(1), member(2)],
        now: () => now,
        wait: async () => {
          now += 10
          if (++waited === 3) ended.abort()
        },
      },
      ended,
    )
    assert.equal(joined.length, 3)
  })

  test('does not warn about a former member that is dead', async () => {
    const members = () => [member(1), member(2)]
    const { log } = await runRounds(2, { members, lost: lost(3), reachable: async () => false })
    assert.deepEqual(
      log.lines.filter(({ level }) => level === 'warn'),
      [],
    )
  })

  test('logs once that a peer does not answer, and once that it does again', async () => {
    let round = 0
    const { log, joined } = await runRounds(4, {
      seeds,
      reachable: async (address) => address.includes('.9:') || ++round > 3,
    })
    assert.deepEqual(
      joined.filter((address) => address.includes('.2:')),
      ['10.0.0.2:7946'],
    )
    assert.deepEqual(
      log.lines.filter(({ level }) => level !== 'debug').map(({ message }) => message),
      ['10.0.0.2:7946 does not answer, trying again', 'the problem with this peer is resolved'],
    )
  })

  test('clears the problem with a peer as soon as that peer is a member', async () => {
    let hasJoined = false
    const changed = deferred()
    const ended = new AbortController()
    const problems: unknown[][] = []
    let waited = 0
    await runRounds(
      1,
      {
        seeds,
        reachable: async () => false,
        members: () => (hasJoined ? [member(1), member(2)] : [member(1)]),
        changes: async function* () {
          await changed.promise
          yield
        },
        onProblem: (...report) => {
          problems.push(report)
          if (report[1] === undefined) waited++
        },
        wait: async () => {
          hasJoined = true
          changed.resolve()
          await eventually(async () => assert.equal(waited, 1))
          ended.abort()
        },
      },
      ended,
    )
    assert.deepEqual(problems.at(-1), ['10.0.0.2:7946', undefined])
  })

  test('warns if the only peer is this node itself, at any of its addresses', async () => {
    const seedsAt = async (addresses: string[]) => ({ addresses, remembered: [], unknown: [] })
    const advertised = await runRounds(2, { seeds: () => seedsAt(['10.0.0.1:7946']) })
    assert.deepEqual(warnings(advertised.log), [
      '10.0.0.1:7946 is this node itself: set PEER to another node of the cluster',
    ])
    const other = await runRounds(8, { seeds: () => seedsAt(['127.0.0.1:7946']) })
    assert.match(warnings(other.log).join(), /^127\.0\.0\.1:7946 is this node itself/)
    // A neighbouring container may share its network.
    const neighbour = await runRounds(8, {
      hasPeer: false,
      seeds: () => seedsAt(['10.0.0.1:7946']),
    })
    assert.deepEqual(warnings(neighbour.log), [])
    // Every node may be given the same list of peers.
    const listed = await runRounds(8, { seeds, members: () => [member(1), member(2)] })
    assert.deepEqual(warnings(listed.log), [])
  })

  test('clears the problem with a peer that is no longer a seed', async () => {
    let round = 0
    const problems: unknown[][] = []
    await runRounds(2, {
      seeds: async () => ({ ...(await seeds()), addresses: round++ ? [] : ['10.0.0.2:7946'] }),
      reachable: async () => false,
      members: () => [member(1), member(3)],
      onProblem: (...report) => problems.push(report),
    })
    assert.deepEqual(problems, [
      ['10.0.0.2:7946', '10.0.0.2:7946 does not answer, trying again'],
      ['10.0.0.2:7946', undefined],
    ])
  })

  test('keeps running when Serf refuses a join', async () => {
    const { waits } = await runRounds(3, {
      seeds,
      join: async () => {
        throw new Error('no installed keys could decrypt')
      },
    })
    assert.equal(waits.length, 3)
  })
})
