// The real policies on the simulated hosts of the scheduler's tests.

import { memoizeByKey } from '../../src/lib/memoize.ts'
import { deleteServices, scaleServices } from '../../src/scheduler/desired-state.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import { DEFAULT_PLACEMENT } from '../../src/spec/service/service-spec.ts'
import type { TaskStatus } from '../../src/spec/task/status.ts'
import { diagnoseCluster } from '../../src/views/diagnosis/cluster-diagnosis.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import type { SimulatedHost } from '../scheduler/simulated-host.ts'
import { createSimulation, type Simulation } from '../scheduler/simulation.ts'

export const diagnoseView = (view: ClusterView, clock = 0) =>
  diagnoseCluster({
    placement: toPlacementView(view, 0),
    services: toServiceViews(view, new Map()),
    members: [],
    clock,
  })

export const titlesOn = (sim: Simulation, host: string): string[] =>
  diagnoseView(sim.host(host).view!).map(({ title }) => title)

type PolicyFactory = (host: SimulatedHost, sim: Simulation) => SimulatedHost['applyPolicies']

/** `create` is called again for each start of a host's node, which loses what it has in memory. */
export const simulateWith = (create: PolicyFactory, { hosts = 3, seed = 1 } = {}): Simulation => {
  const sim = createSimulation(hosts, seed)
  for (const host of sim.hosts) {
    const policyOf = memoizeByKey((_table: object) => create(host, sim))
    host.applyPolicies = (view) => policyOf(host.table)(view)
    host.wakeAt = 0
  }
  sim.run(2_000)
  return sim
}

export const seeds = (count: number): number[] =>
  Array.from({ length: count }, (_, index) => index + 1)

/** Cuts the power or the network of a random host for up to `maxMs`, and returns that host's id. */
export const runFault = (
  sim: Simulation,
  fault: 'power' | 'partition',
  [minMs, maxMs]: [number, number],
  atEachTick?: () => void,
): string => {
  const host = sim.hosts[Math.floor(sim.random() * sim.hosts.length)]!
  if (fault === 'power') host.kill()
  else sim.partition({ side: [host.id] })
  sim.run(minMs + (maxMs - minMs) * sim.random(), atEachTick)
  if (fault === 'power') host.boot()
  else sim.partition({ side: [] })
  return host.id
}

/** The keys that any host writes within `ms`. */
export const listWrites = (sim: Simulation, ms: number): string[] => {
  const indexes = sim.hosts.map(({ table }) => table.index())
  sim.run(ms)
  return sim.hosts.flatMap(({ table }, at) =>
    table.since(indexes[at]).records.map(({ key }) => key),
  )
}

export const drain = (sim: Simulation, id: string): void =>
  sim.on(id, (table, view) => updateHostSpec(table, view, id, { drained: true }))

export const scale = (sim: Simulation, replicas: Record<string, number>, id = 'h1'): void =>
  sim.on(id, (table, view) => scaleServices(table, view, 'shop', replicas))

export const down = (sim: Simulation, id = 'h1'): void =>
  sim.on(id, (table, view) => deleteServices(table, view, 'shop'))

export const pinnedTo = (value: string) => ({
  placement: { ...DEFAULT_PLACEMENT, constraints: [{ key: 'node.hostname', is: true, value }] },
})

/** From now on the hosts report `changes` as part of the status of a replica such as `web/1`. */
export const reportStatus = (
  sim: Simulation,
  replica: string,
  changes: Partial<TaskStatus>,
): void => {
  for (const host of sim.hosts) {
    const { observe } = host.engine
    host.engine.observe = (actual) => {
      const reports = new Map(actual.reports)
      const found = reports.get(`shop/${replica}`)
      if (!found) return observe(actual)
      const { serves: _, status, ...report } = found
      reports.set(`shop/${replica}`, {
        ...report,
        isReady: false,
        status: { ...status, ...changes },
      })
      return observe({ ...actual, reports })
    }
    host.wakeAt = 0
  }
}

export const CRASH_LOOP: Partial<TaskStatus> = {
  state: 'backoff',
  last_reason: 'exited with code 1',
  last_lines: ['starting', 'no such table'],
  crash_loop: { crashes: 3, last_exit_at: '2027-01-15T08:00:00Z' },
}
