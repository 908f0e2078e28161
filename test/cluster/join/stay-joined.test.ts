import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type StayJoinedOptions, stayJoined } from '../../../src/cluster/join/stay-joined.ts'
import { deferred } from '../../../src/lib/async.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

type Member = { id: string; name: string; addr: string; port: number; status: string }
const member = (n: number, status = 'alive'): Member => ({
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

/** Runs the given number of rounds and tells what was joined and how long each wait would be. */
const rounds = async (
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

const warned = (log: ReturnType<typeof recordingLogger>): string[] =>
  log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message)

describe('staying joined', () => {
  test('joins seeds and remembered peers while alone, soon again, and never itself', async () => {
    const { joined, waits } = await rounds(2, { seeds })
    const round = ['10.0.0.2:7946', '10.0.0.9:7946']
    assert.deepEqual(joined, [...round, ...round])
    assert.ok(waits.every((ms) => ms <= 1_000))
  })

  test('joins any member soon after it came, and then now and then', async () => {
    const { joined, waits } = await rounds(5, { seeds, members: () => [member(1), member(2)] })
    assert.deepEqual(
      joined,
      Array.from({ length: 5 }, () => '10.0.0.2:7946'),
    )
    assert.deepEqual(waits, [3_000, 5_000, 30_000, 30_000, 30_000])
  })

  test('leaves a member alone that has hidden its service, since it may be leaving', async () => {
    let tags: Record<string, string> = { service: '10.0.0.2' }
    const hidden = deferred()
    const { joined } = await rounds(3, {
      members: () => [member(1), { ...member(2), tags }],
      changes: async function* () {
        yield
        tags = {}
        hidden.resolve()
      },
      seeds: () => hidden.promise.then(seeds),
    })
    assert.deepEqual(joined, [])
  })

  test('leaves a member alone that stops before it has shown a service', async () => {
    const members = () => [member(1), { ...member(2), tags: { stopping: '1' } }]
    const { joined } = await rounds(3, { members, seeds })
    assert.deepEqual(joined, [])
  })

  test('tries every few seconds while a member is lost, until it is back', async () => {
    const members = () => [member(1), member(2), member(3, 'failed')]
    const { waits, joined } = await rounds(2, { seeds, members, lost: lost(3) })
    assert.ok(waits.every((ms) => ms <= 5_000))
    // One exchange has both only deny that they are dead.
    assert.equal(joined.filter((address) => address === '10.0.0.3:7946').length, 6)
    let joins = 0
    await rounds(1, {
      seeds,
      members,
      lost: () => (joins < 2 ? lost(3)() : []),
      join: async () => ++joins,
      random: () => 0,
      now: () => 0,
    })
    assert.ok(joins <= 3)
  })

  test('joins five of many that are lost in a round, each in its turn', async () => {
    const many = Array.from({ length: 12 }, (_, at) => lost(at + 10)()).flat()
    const { joined } = await rounds(3, { members: () => [member(1), member(2)], lost: () => many })
    const ofLost = joined.filter((address) => address !== '10.0.0.2:7946')
    // Each is joined three times, since it is not back.
    assert.equal(ofLost.length, 3 * 15)
    assert.equal(new Set(ofLost).size, 12)
  })

  test('looks for a member that is lost for an hour less often, and for ever', async () => {
    const times = async (ageMs: number): Promise<number[]> => {
      const at: number[] = []
      let now = LONG_AGO
      let waited = 0
      const ended = new AbortController()
      await rounds(
        0,
        {
          members: () => [member(1), member(2)],
          lost: lost(3, ageMs),
          now: () => now,
          reachable: async (address) => {
            if (address === '10.0.0.3:7946') at.push(now - LONG_AGO)
            return false
          },
          wait: async (ms) => {
            now += ms
            if (++waited === 60) ended.abort()
          },
        },
        ended,
      )
      return at
    }
    const gaps = (at: readonly number[]): number[] => at.slice(1).map((ms, n) => ms - at[n]!)
    assert.ok(gaps(await times(2 * 3_600_000)).every((ms) => ms >= 12_000 && ms <= 15_000))
    const seldom = gaps(await times(400 * 86_400_000))
    assert.ok(seldom.length >= 1 && seldom.every((ms) => ms >= 300_000 && ms <= 315_000))
  })

  test('exchanges at once when it is woken, since serf may be new', async () => {
    let now = LONG_AGO
    let waited = 0
    const ended = new AbortController()
    const { joined } = await rounds(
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

  test('does not warn of a member that was there and is dead', async () => {
    const members = () => [member(1), member(2)]
    const { log } = await rounds(2, { members, lost: lost(3), reachable: async () => false })
    assert.deepEqual(
      log.lines.filter(({ level }) => level === 'warn'),
      [],
    )
  })

  test('says that a peer does not answer once, and once that it does again', async () => {
    let round = 0
    const { log, joined } = await rounds(4, {
      seeds,
      reachable: async (address) => address.includes('.9:') || ++round > 3,
    })
    assert.deepEqual(
      joined.filter((address) => address.includes('.2:')),
      ['10.0.0.2:7946'],
    )
    assert.deepEqual(
      log.lines.filter(({ level }) => level !== 'debug').map(({ message }) => message),
      ['10.0.0.2:7946 does not answer, trying again', 'the problem with this peer is over'],
    )
  })

  test('ends a problem with a peer as soon as that peer is there', async () => {
    let isThere = false
    const changed = deferred()
    const ended = new AbortController()
    const problems: unknown[][] = []
    let waited = 0
    await rounds(
      1,
      {
        seeds,
        reachable: async () => false,
        members: () => (isThere ? [member(1), member(2)] : [member(1)]),
        changes: async function* () {
          await changed.promise
          yield
        },
        onProblem: (...said) => {
          problems.push(said)
          if (said[1] === undefined) waited++
        },
        wait: async () => {
          isThere = true
          changed.resolve()
          await eventually(async () => assert.equal(waited, 1))
          ended.abort()
        },
      },
      ended,
    )
    assert.deepEqual(problems.at(-1), ['10.0.0.2:7946', undefined])
  })

  test('says that the only peer is this node itself, at the address it tells or at another', async () => {
    const mine = async (addresses: string[]) => ({ addresses, remembered: [], unknown: [] })
    const told = await rounds(2, { seeds: () => mine(['10.0.0.1:7946']) })
    assert.deepEqual(warned(told.log), [
      '10.0.0.1:7946 is this node itself: set PEER to another node of the cluster',
    ])
    const other = await rounds(8, { seeds: () => mine(['127.0.0.1:7946']) })
    assert.match(warned(other.log).join(), /^127\.0\.0\.1:7946 is this node itself/)
    // A container beside it may share its network.
    const beside = await rounds(8, { hasPeer: false, seeds: () => mine(['10.0.0.1:7946']) })
    assert.deepEqual(warned(beside.log), [])
    // One of a list that all nodes are given.
    const listed = await rounds(8, { seeds, members: () => [member(1), member(2)] })
    assert.deepEqual(warned(listed.log), [])
  })

  test('says nothing more about a peer that is not asked any more', async () => {
    let round = 0
    const problems: unknown[][] = []
    await rounds(2, {
      seeds: async () => ({ ...(await seeds()), addresses: round++ ? [] : ['10.0.0.2:7946'] }),
      reachable: async () => false,
      members: () => [member(1), member(3)],
      onProblem: (...said) => problems.push(said),
    })
    assert.deepEqual(problems, [
      ['10.0.0.2:7946', '10.0.0.2:7946 does not answer, trying again'],
      ['10.0.0.2:7946', undefined],
    ])
  })

  test('goes on when Serf refuses a join', async () => {
    const { waits } = await rounds(3, {
      seeds,
      join: async () => {
        throw new Error('no installed keys could decrypt')
      },
    })
    assert.equal(waits.length, 3)
  })
})
