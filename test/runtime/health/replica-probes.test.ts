import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { parseReplicaId } from '../../../src/lib/replica-key.ts'
import { duringOutage, findSilentKeys } from '../../../src/runtime/health/during-outage.ts'
import {
  createReplicaProbes,
  listProbeTargets,
} from '../../../src/runtime/health/replica-probes.ts'
import type {
  ObservedReplica,
  ObservedReplicas,
} from '../../../src/runtime/replicas/observed-replicas.ts'
import { toReplicaReports } from '../../../src/runtime/replicas/replica-report.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import type { TaskStatus } from '../../../src/spec/task/status.ts'
import { inspected } from '../fixtures.ts'
import { spec } from '../replicas/fixtures.ts'

/** By replica id. All are ready, and each container's id is its replica's. */
const observed = (
  specs: Record<string, ServiceSpec>,
  changes: Partial<ObservedReplica> = {},
): ObservedReplicas => {
  const entries = Object.entries(specs)
  const { State, ...container } = inspected()
  const running = { ...State, Running: true, StartedAt: new Date(1_000).toISOString() }
  const status = { state: 'running', warnings: [] as readonly string[] } as TaskStatus
  return {
    rollout: {
      replicas: entries.map(([id, spec]) => ({ ...parseReplicaId(id), id, spec, intent: 'run' })),
      draining: new Map(),
      wakeAt: 0,
    },
    replicas: new Map(
      entries.map(([id]) => [
        id,
        {
          status,
          isReady: true,
          hasRun: true,
          container: { ...container, Id: id, State: running },
          ...changes,
        },
      ]),
    ),
    endpoints: entries.map(([id]) => ({
      id,
      service: '',
      names: [],
      state: 'ready',
      addresses: {},
    })),
    fetching: [],
    networks: new Map(),
    networkProblems: new Map(),
  }
}

const probing = (specs: Record<string, ServiceSpec>) => {
  const targets = listProbeTargets(observed(specs), ({ Id }) => [Id])
  const host = { open: new Set<string>(), connections: 0, clock: 2_000 }
  const canConnect = async (address: string): Promise<boolean> => {
    host.connections++
    return host.open.has(address)
  }
  const probes = createReplicaProbes(canConnect, () => host.clock)
  const silentAfter = async (rounds: number): Promise<string[]> => {
    for (let round = 1; round < rounds; round++) await probes.check(targets)
    return [...(await probes.check(targets))].flatMap(([id, verdict]) =>
      verdict === 'silent' ? id : [],
    )
  }
  return { host, silentAfter, learn: () => probes.learn(targets) }
}

const silent = (...ids: string[]) => new Map(ids.map((id) => [id, 'silent'] as const))

const undeclared = spec({ listens: [], exposes: [80] })

describe('while the engine is out, a replica', () => {
  test('is silent after three misses in a row on all of its declared ports', async () => {
    const { host, silentAfter } = probing({ 'shop/web/1': spec({ listens: [80, 81] }) })
    assert.deepEqual(await silentAfter(2), [])
    host.open.add('shop/web/1:81')
    assert.deepEqual(await silentAfter(5), [])
    host.open.clear()
    assert.deepEqual([await silentAfter(2), await silentAfter(1)], [[], ['shop/web/1']])
  })

  test("is judged by its image's ports only if it has answered on them", async () => {
    const { host, silentAfter, learn } = probing({
      'shop/web/1': undeclared,
      'shop/worker/1': undeclared,
    })
    await learn()
    host.open.add('shop/web/1:80')
    for (host.clock = 5_000; host.clock < 600_000; host.clock += 3_000) await learn()
    assert.equal(host.connections, 4)
    host.open.clear()
    assert.deepEqual(await silentAfter(3), ['shop/web/1'])
  })

  test('is never silent if it has no port, or is a job', async () => {
    const specs = { 'shop/worker/1': spec({ listens: [] }), 'shop/job/1': spec({ is_job: true }) }
    assert.deepEqual(await probing(specs).silentAfter(3), [])
  })

  test('gets no connections if it is silent, and otherwise only as the last choice', () => {
    const before = observed({ 'shop/web/1': spec(), 'shop/web/2': spec() })
    const after = duringOutage(before, silent('shop/web/1'))
    assert.deepEqual(
      after.endpoints.map(({ state }) => state),
      ['reserved', 'running'],
    )
    assert.deepEqual(
      [...toReplicaReports(after).values()].map(({ serves, status }) => [serves, status.state]),
      [
        [undefined, 'waiting'],
        ['ready', 'running'],
      ],
    )
  })

  test('has a warning if nothing confirms that it runs', () => {
    const before = observed({ 'shop/web/1': spec(), 'shop/worker/1': spec({ listens: [] }) })
    const { replicas } = duringOutage(before, new Map([['shop/web/1', 'answers']]))
    assert.deepEqual(
      [...replicas.values()].map(({ status }) => [status.warnings.length, status.unconfirmed]),
      [
        [0, undefined],
        [1, true],
      ],
    )
  })

  test('is not silent while the other container of its update answers', () => {
    const updating = observed({ 'shop/web/1/new': spec(), 'shop/web/1/old': spec() })
    assert.deepEqual(findSilentKeys(updating, silent('shop/web/1/new')), [])
    assert.deepEqual(findSilentKeys(updating, silent(...updating.replicas.keys())), ['shop/web/1'])
  })

  test('reports no failure that the engine has caused', () => {
    const troubleOf = (changes: Partial<ObservedReplica>) =>
      toReplicaReports(duringOutage(observed({ 'shop/web/1': spec() }, changes), silent())).get(
        'shop/web/1',
      )?.trouble?.reason
    assert.equal(troubleOf({ failure: 'no answer', hostFault: 'engine' }), undefined)
    assert.equal(troubleOf({ failure: 'exited with code 1' }), 'exited with code 1')
  })
})
