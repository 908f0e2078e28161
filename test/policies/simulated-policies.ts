// The real policies on the simulated hosts of the scheduler's tests.
import { diagnoseCluster } from '../../src/diagnosis/cluster-diagnosis.ts'
import { memoizeByKey } from '../../src/lib/memoize.ts'
import { toPlacementView } from '../../src/scheduler/placement-view.ts'
import { toServiceViews } from '../../src/scheduler/service-view.ts'
import { type ClusterView, isSyncing } from '../../src/scheduler/view.ts'
import { capabilityLabels } from '../../src/spec/service/capabilities.ts'
import type { SimulatedHost } from '../scheduler/simulated-host.ts'
import { createSimulation, type Simulation } from '../scheduler/simulation.ts'

export const diagnoseView = (view: ClusterView) =>
  diagnoseCluster({
    placement: toPlacementView(view, 0),
    services: toServiceViews(view, new Map()),
    members: [],
    clock: 0,
  })

export const titlesOn = (sim: Simulation, host: string): string[] =>
  diagnoseView(sim.host(host).view!).map(({ title }) => title)

type PolicyFactory = (host: SimulatedHost, sim: Simulation) => SimulatedHost['applyPolicies']

/** `create` is called again for each start of a host's node, which loses what it has in memory. */
export const simulateWith = (create: PolicyFactory, { hosts = 3, seed = 1 } = {}): Simulation => {
  const sim = createSimulation(hosts, seed)
  for (const host of sim.hosts) {
    const policyOf = memoizeByKey((_table: object) => create(host, sim))
    host.engineLabels = capabilityLabels()
    host.applyPolicies = (view) =>
      isSyncing(view) ? Number.POSITIVE_INFINITY : policyOf(host.table)(view)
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
