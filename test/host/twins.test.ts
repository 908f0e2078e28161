import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { resumeRole } from '../../src/agent/node/saved-role.ts'
import { findNewerLeader } from '../../src/cluster/catalog/leader.ts'
import type { Member } from '../../src/cluster/catalog/member.ts'
import { recoverHostId } from '../../src/host/identity/open-identity.ts'
import { isOnOwnEngine } from '../../src/host/identity/own-engine.ts'
import {
  JOIN_TIMEOUT_MS,
  judgeArrival,
  nextStanding,
  ORIGINAL_GRACE_MS,
  rankOf,
} from '../../src/host/identity/standing.ts'
import { type Contender, describeTwins, type Membership } from '../../src/host/identity/twins.ts'

const member = (id: string, addr: string, tags: Record<string, string>): Contender => ({
  id,
  addr,
  port: 7946,
  status: 'alive',
  tags: { timestamp: '100', ...tags },
})
const cluster = (members: Contender[], silent: string[] = []): Membership => ({
  members,
  answers: (id) => !silent.includes(id),
})

const peer = member('peer', '10.0.0.1', { work: 'other' })
const original = member('original', '10.0.0.2', { work: 'h' })
const self = { id: 'self', addr: '10.0.0.3' }

describe('a machine that has changed', () => {
  const arrival = { self, hostId: 'h', expectsPeers: true, mayBeCopy: true }

  test('is a clone if another machine answers as its host', () => {
    assert.equal(judgeArrival(arrival, cluster([peer, original]), 0), 'clone')
  })

  test('waits for an original that is switched on with it, unless its hardware is the same', () => {
    const verdicts = [
      judgeArrival(arrival, cluster([peer]), ORIGINAL_GRACE_MS - 1),
      judgeArrival(arrival, cluster([peer]), ORIGINAL_GRACE_MS),
      judgeArrival({ ...arrival, mayBeCopy: false }, cluster([peer]), 0),
    ]
    assert.deepEqual(verdicts, [undefined, 'start', 'start'])
  })

  test('does not take its own dead node for an original', () => {
    const failed = { ...original, status: 'failed' } as const
    const successor = member('successor', original.addr, {})
    const verdicts = [
      cluster([peer, original], ['original']),
      cluster([peer, original, successor]),
      cluster([peer, failed]),
      cluster([peer, { ...original, addr: self.addr }]),
    ].map((membership) => judgeArrival(arrival, membership, JOIN_TIMEOUT_MS))
    assert.deepEqual(verdicts, [undefined, undefined, 'start', 'start'])
  })

  test('starts without its cluster after a while, and at once if it has none', () => {
    const neighbor = member('neighbor', self.addr, {})
    const verdicts = [
      judgeArrival(arrival, cluster([neighbor]), JOIN_TIMEOUT_MS - 1),
      judgeArrival(arrival, cluster([neighbor]), JOIN_TIMEOUT_MS),
      judgeArrival({ ...arrival, expectsPeers: false }, cluster([]), 0),
    ]
    assert.deepEqual(verdicts, [undefined, 'start', 'start'])
  })
})

type Saved = Parameters<typeof nextStanding>[0]

/** Machines with one identity, each with what it has saved and when its node started. */
const createTwins = (...saved: Saved[]) => {
  const machines = saved.map((state, index) => ({ state, startedAt: index }))
  const toMember = (index: number): Contender => {
    const { state, startedAt } = machines[index]!
    const tags: Record<string, string> =
      state.standing === 'clone'
        ? { work_clone: 'h' }
        : { work: 'h', work_rank: String(rankOf(state)) }
    return member(`m${index}`, `10.0.1.${index}`, { ...tags, timestamp: String(startedAt) })
  }
  /** Each of these decides from the same list of members, as after one round of gossip. */
  const meet = (indexes: number[]): void => {
    const membership = cluster([peer, ...indexes.map(toMember)])
    for (const index of indexes) {
      const machine = machines[index]!
      if (machine.state.standing === 'clone') continue
      machine.state = nextStanding(machine.state, toMember(index), 'h', membership)
    }
  }
  const acting = () =>
    machines.flatMap(({ state }, index) => (state.standing === 'clone' ? [] : index))
  return { machines, meet, acting }
}

describe('of two machines that act as one host', () => {
  test('the one that started in a partition yields, even to an original that restarted later', () => {
    const twins = createTwins({ standing: 'unconfirmed' }, {})
    twins.meet([0, 1])
    assert.deepEqual(twins.acting(), [1])
  })

  test('the one that has replaced the other keeps the host when that returns', () => {
    const twins = createTwins({}, { standing: 'unconfirmed' })
    twins.meet([1])
    twins.meet([0, 1])
    assert.deepEqual(twins.acting(), [1])
  })

  test('the later one yields if they are alike, and stays out when the other restarts', () => {
    const twins = createTwins({}, {})
    twins.meet([0, 1])
    twins.machines[0]!.startedAt = 9
    twins.meet([0, 1])
    assert.deepEqual(twins.acting(), [0])
  })

  test('exactly one remains, after any partitions and restarts', () => {
    for (let seed = 1; seed <= 500; seed++) {
      let state = seed * 7_919
      const random = (below: number): number => {
        state = (state * 48_271) % 2_147_483_647
        return state % below
      }
      const copies = Array.from(
        { length: 1 + random(3) },
        (): Saved => (random(4) ? { standing: 'unconfirmed' } : {}),
      )
      const twins = createTwins({}, ...copies)
      const all = twins.machines.map((_, index) => index)
      for (let round = 0; round < 6; round++) {
        twins.machines[random(all.length)]!.startedAt = random(10)
        twins.meet(all.filter(() => random(2)))
      }
      twins.meet(all)
      assert.equal(twins.acting().length, 1, `seed ${seed}`)
    }
  })

  test('the host names the other machine and the way out', () => {
    const clone = member('clone', '10.0.0.9', { work_clone: 'h' })
    assert.match(
      String(describeTwins(original, 'h', cluster([peer, original, clone]))),
      /^the machine at 10\.0\.0\.9 has a copy .* serfnode host reset$/,
    )
    assert.deepEqual(describeTwins(peer, 'other', cluster([peer, original, clone])), [])
  })
})

describe('a node with the same host id', () => {
  const isLocal = (address: string, reach: 'engine' | 'hosts', serf_ip: string) =>
    isOnOwnEngine(address, { reach, serf_ip }, {
      NetworkSettings: {
        Networks: { bridge: { IPAddress: '172.17.0.3', IPPrefixLen: 16 }, down: { IPAddress: '' } },
      },
    } as never)

  test('is the one that an upgrade replaces, if it has an address of this engine', () => {
    assert.equal(isLocal('172.17.0.2', 'engine', '172.17.0.3'), true)
    assert.equal(isLocal('172.17.0.2', 'hosts', '10.0.0.3'), true)
  })

  test("is on another machine if it has a host's address, or one of a network that spans hosts", () => {
    assert.equal(isLocal('10.0.0.2', 'hosts', '10.0.0.3'), false)
    assert.equal(isLocal('172.17.0.2', 'hosts', '172.17.0.3'), false)
  })
})

describe('a node that led its role', () => {
  const saved = { lead: 50, machine: { name: 'db', address: '10.0.0.2' } }

  test('yields to its original when it is cloned, whatever their member names', () => {
    const { lead: epoch = 0 } = resumeRole(saved, { name: 'db', address: '10.0.0.3' })
    const leader = { ...member('a', '10.0.0.2', { lead: '50' }), role: 'db' } as Member
    assert.equal(findNewerLeader({ id: 'z', role: 'db', epoch }, [leader])?.member, leader)
  })

  test('keeps its epoch on its own machine', () => {
    assert.equal(resumeRole(saved, { name: 'db' }).lead, 50)
  })
})

describe('a lost host id', () => {
  const machine = { name: 'web', address: '10.0.0.2' }
  const recover = (hosts: Record<string, typeof machine | undefined>, taken: string[] = []) =>
    recoverHostId({
      hosts: new Map(
        Object.entries(hosts).map(([id, saved]) => [
          id,
          { name: 'web', ...(saved && { machine: saved }) },
        ]),
      ),
      machine,
      engineId: 'engine',
      taken: new Set(taken),
    })

  test("is that of the engine's network, or else of the only record of this machine", () => {
    const other = { name: 'web', address: '10.0.0.7' }
    assert.equal(recover({ engine: other, a: machine }), 'engine')
    assert.equal(recover({ a: other, b: machine }), 'b')
    assert.equal(recover({ a: undefined }), 'a')
  })

  test('is never that of a host that is up, or one of several that fit', () => {
    assert.equal(recover({ a: undefined }, ['a']), 'engine')
    assert.equal(recover({ engine: undefined, a: machine }, ['engine']), 'a')
    assert.equal(recover({ a: undefined, b: undefined }), 'engine')
  })
})
