import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { pendingSecret } from '../../../../src/cluster/secret/replace/secret-state.ts'
import { clusterId } from '../../../../src/cluster/secret/secret.ts'
import { createRandom } from '../../../support/random.ts'
import { type SimulatedCluster, simulateCluster } from './simulated-cluster.ts'

const SHAPE = { hosts: ['h1', 'h2', 'h3'], nodes: ['n1', 'n2'], removed: 'gone' }
const MEMBERS = [...SHAPE.hosts, ...SHAPE.nodes]
const SEEDS = Number(process.env['SECRET_SEEDS'] ?? 40)

const open = (seed = 1) => {
  const { below, pick } = createRandom(seed)
  const random = () => below(1e6) / 1e6
  return { cluster: simulateCluster(SHAPE, random), random, pick }
}

const idsOf = (cluster: SimulatedCluster, names = MEMBERS): string[] => [
  ...new Set(names.map((name) => clusterId(cluster.stateOf(name).secret))),
]

/** Returns a check that no secret is ever followed by two different ones. */
const watchForSplit = (cluster: SimulatedCluster) => {
  const checked = new Set<object>()
  const successors = new Map<number, string>()
  return (): void => {
    for (const state of MEMBERS.map(cluster.stateOf).filter((state) => !checked.has(state))) {
      checked.add(state)
      const [position, id] = [state.retired?.length ?? 0, clusterId(state.secret)]
      assert.equal(successors.get(position) ?? id, id, `two secrets after ${position} replacements`)
      successors.set(position, id)
    }
  }
}

/** Runs commands on random members, and crashes and cuts off members, mostly right after a save. */
const disturb = async ({ cluster, random, pick }: ReturnType<typeof open>): Promise<void> => {
  const strike = (name: string): void => {
    if (random() < 0.6) cluster.crash(name)
    else cluster.faults.isolated = new Set([name, pick(MEMBERS)])
  }
  cluster.faults.loss = pick([0, 0, 0.05])
  cluster.faults.onSave = (name) => {
    if (random() < 0.06) strike(pick([name, name, pick(MEMBERS)]))
  }
  for (let step = 0; step < 12; step++) {
    const name = pick(MEMBERS)
    if (!cluster.isUp(name)) cluster.restart(name)
    if (random() < 0.5) cluster.replace(name).catch(() => {})
    if (random() < 0.2) cluster.faults.isolated.clear()
    await cluster.sleep(pick([0, 50, 300, 2_000, 9_000]) * random())
  }
}

describe('replacing the secret', () => {
  test('reaches every member but the removed host, which is alive', async () => {
    const { cluster } = open()
    const report = await cluster.run(cluster.replace('n1'))
    assert.deepEqual(report, {
      cluster: idsOf(cluster)[0],
      members: 5,
      pending: [],
      away: [],
      shut_out: ['gone'],
    })
    assert.equal(idsOf(cluster).length, 1)
    assert.ok(MEMBERS.every((name) => !cluster.admits(name, cluster.first.secret)))
  })

  test('is refused on the removed host', async () => {
    const { cluster } = open()
    await assert.rejects(cluster.run(cluster.replace('gone')), /this node is removed or excluded/)
  })

  test('is refused for an unknown name in --exclude', async () => {
    const { cluster } = open()
    await assert.rejects(cluster.run(cluster.replace('h1', ['h9'])), /no member or host h9/)
    assert.deepEqual(idsOf(cluster), [clusterId(cluster.first.secret)])
  })

  test('succeeds twice for two commands at once', async () => {
    for (let seed = 1; seed <= 20; seed++) {
      const { cluster } = open(seed)
      const both = Promise.all([cluster.replace('h1'), cluster.replace('n2')])
      const reports = await cluster.run(both, watchForSplit(cluster))
      assert.deepEqual([idsOf(cluster).length, reports.flatMap(({ away }) => away)], [1, []])
    }
  })

  test('is finished by the others if the coordinator loses power after telling one', async () => {
    const { cluster } = open()
    cluster.faults.onSave = (name) => {
      if (!cluster.stateOf('h1').retired || name === 'h1') return
      cluster.faults.onSave = () => {}
      cluster.crash('h1')
    }
    void cluster.replace('h1')
    await cluster.run(cluster.sleep(6_000))
    assert.deepEqual(idsOf(cluster), idsOf(cluster, ['h1']))
    assert.equal(cluster.stateOf('n2').retired?.length, 1)
  })

  test('ends with a secret that a member which accepted an earlier one and is now excluded never saw', async () => {
    const { cluster } = open()
    cluster.faults.onSave = () => {
      if (cluster.stateOf('h3').accepted || cluster.received.get('h3')?.size) cluster.crash('h1')
    }
    void cluster.replace('h1')
    await cluster.run(cluster.sleep(3_000))
    cluster.faults.onSave = () => {}
    cluster.restart('h1')
    await cluster.run(cluster.replace('h2', ['h3']))
    const seen = [...(cluster.received.get('h3') ?? [])]
    assert.equal(seen.length, 1)
    assert.notEqual(cluster.stateOf('h2').secret.toString('base64'), seen[0])
  })

  test(`never splits the cluster under crashes, partitions and rival commands (${SEEDS} seeds)`, async () => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const scenario = open(seed)
      const { cluster } = scenario
      const check = watchForSplit(cluster)
      const recover = async (): Promise<void> => {
        await disturb(scenario)
        Object.assign(cluster.faults, { isolated: new Set(), loss: 0, onSave: () => {} })
        for (const name of MEMBERS) cluster.restart(name)
        await cluster.sleep(10_000)
        const age = (name: string): number => cluster.stateOf(name).retired?.length ?? 0
        const [newest = ''] = MEMBERS.toSorted((a, b) => age(b) - age(a))
        const { secret } = cluster.stateOf(newest)
        for (const name of MEMBERS.filter((name) => !cluster.stateOf(name).secret.equals(secret))) {
          assert.ok(
            !pendingSecret(cluster.stateOf(name))?.equals(secret),
            `${name} did not catch up`,
          )
          await cluster.rejoin(name, newest)
        }
        const { members, pending, away } = await cluster.replace(scenario.pick(MEMBERS))
        assert.deepEqual([members, pending, away, idsOf(cluster).length], [5, [], [], 1])
        assert.equal(cluster.received.get('gone')?.size, 0)
      }
      await cluster.run(recover(), check).catch((cause: unknown) => {
        throw new Error(`seed ${seed}`, { cause })
      })
    }
  })
})
