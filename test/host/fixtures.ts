import type { TestContext } from 'node:test'
import type { TableEntry } from '../../src/cluster/store/entry.ts'
import { createTable } from '../../src/cluster/store/table.ts'
import type { PersistedTable } from '../../src/cluster/store/table-file.ts'
import type { HostStore, HostStoreData } from '../../src/runtime/replicas/host-store.ts'
import { createScheduler } from '../../src/scheduler/scheduler.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { capabilityLabels } from '../../src/spec/versions/capabilities.ts'
import { on } from '../scheduler/addresses/fixtures.ts'
import { createSimulation } from '../scheduler/simulation.ts'

export const FACTS = {
  name: 'h1',
  member: 'h1.1',
  arch: 'amd64',
  memory: 1e9,
  cpus: 2,
  engineLabels: capabilityLabels(),
}

/** Aborts when the test ends. */
export const signalOf = (t: TestContext): AbortSignal => {
  const stop = new AbortController()
  t.after(() => stop.abort())
  return stop.signal
}

export const createMemoryStore = (saved: Partial<HostStoreData> = {}): HostStore => {
  let data: HostStoreData = { addresses: {}, usesProxy: false, ...saved }
  return {
    current: () => data,
    change: async (changes) => {
      data = { ...data, ...changes }
    },
  }
}

export const createMemoryTable = (records: TableEntry[] = [], by = 'h1'): PersistedTable => ({
  ...createTable({ by, incarnation: 'a', now: Date.now, records }),
  save: async () => {},
  purge: async () => {},
})

/** A single host on which these services of the project `shop` are up. */
export const runHost = (services: Record<string, ServiceSpec> = { web: on() }) => {
  const sim = createSimulation(1)
  const host = sim.host('h1')
  host.wakeAt = 0
  sim.run(500)
  sim.up('h1', services)
  sim.run(3_000)
  const assignments = () => host.pass.assignmentsFor(host.local!)
  return {
    sim,
    table: host.table,
    state: { local: host.local!, view: host.view! },
    view: host.view!,
    assignments,
  }
}

/** The view of a host that has no records, and waits for those of its peers. */
export const syncingView = (): ClusterView =>
  createScheduler({ self: 'h1', table: createMemoryTable(), hasPeer: true })({
    facts: { ...FACTS, data: [], fetching: [], ports: {} },
    local: { containers: new Map(), volumes: { names: new Set(), mounts: [] } },
    members: [],
    now: 0,
    clock: 0,
  }).view
