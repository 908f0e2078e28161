import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isTableEntry, type TableEntry } from '../../src/cluster/store/entry.ts'
import { createTable } from '../../src/cluster/store/table.ts'
import { observeCluster } from '../../src/history/observe-cluster.ts'
import { renderRouterFiles } from '../../src/network/router/router-files.ts'
import { assignExportAddresses } from '../../src/network/topology/export-addresses.ts'
import { assignLinkAddresses } from '../../src/network/topology/link-addresses.ts'
import { planRouter } from '../../src/network/topology/plan-router.ts'
import { findAddressProblems } from '../../src/scheduler/addresses/problems.ts'
import { toTopology } from '../../src/scheduler/addresses/topology.ts'
import { localAssignments } from '../../src/scheduler/assignments.ts'
import { updateHostSpec } from '../../src/scheduler/host-spec.ts'
import { rebalance } from '../../src/scheduler/rebalance.ts'
import { createStateDecoder } from '../../src/scheduler/records/state-reader.ts'
import { createScheduler } from '../../src/scheduler/scheduler.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import { placed } from '../runtime/replicas/fixtures.ts'
import { fuzz, PARSED_OR_REFUSED } from '../support/fuzz.ts'
import { mutateValue } from '../support/mutate.ts'
import { NEXT, on } from './addresses/fixtures.ts'
import { afterJob, job } from './job-fixtures.ts'
import { createSimulation } from './simulation.ts'

const UPLINK = {
  network: 'serfnode',
  subnet: '172.30.0.0/16',
  gateway: '172.30.0.1',
  address: '172.30.127.254',
  node: '172.30.128.1',
}

/** A cluster that has records of every kind, in the middle of a rollout. */
const createCluster = () => {
  const sim = createSimulation(3)
  const services = (changes = {}) => ({
    web: on(undefined, { replicas: 2, ...changes }),
    db: placed({ has_data: true, volumes: ['data'] }),
    migrate: job(),
    api: afterJob(),
  })
  sim.on('h1', (table, view) => updateHostSpec(table, view, 'h3', { drained: true }))
  sim.up('h2', services())
  sim.run(8_000)
  sim.on('h1', (table, view) =>
    updateHostSpec(table, view, 'h3', { drained: false, labels: { a: 'b' } }),
  )
  sim.on('h1', rebalance)
  sim.up('h2', services(NEXT))
  sim.run(500)
  return sim.host('h1')
}

/** Everything that a host derives from its view. */
const actOn = (view: ClusterView): string => {
  localAssignments(view, { containers: new Map(), isSaved: () => true })
  JSON.stringify([toPlacementView(view, 0), toServiceViews(view, new Map()), observeCluster(view)])
  findAddressProblems(view)
  const topology = toTopology(view)
  const dockerIds = new Map(topology.networks.map(({ name }) => [name, 'a'.repeat(64)]))
  const { exports } = assignExportAddresses(topology, { dockerIds, proxyTargets: [] })
  const links = assignLinkAddresses(topology)
  const context = { dockerIds, links, exports, proxyTargets: [], legacyBackends: new Map() }
  return Object.values(renderRouterFiles(planRouter(topology, context), UPLINK)).join('\n')
}

const countRecords = (entries: readonly TableEntry[]): number => {
  const { custody, ...state } = createStateDecoder()(entries)
  const collections = [
    ...Object.values(state),
    custody.hosts,
    custody.done,
    new Set(custody.handovers),
  ]
  return collections.reduce((sum, { size }) => sum + size, 0)
}

test("no record from a peer stops a host from scheduling, or adds text to its router's files", () => {
  const host = createCluster()
  const records: TableEntry[] = JSON.parse(JSON.stringify(host.table.all()))
  const { claims: _, ...facts } = host.view!.state.hosts.get('h1')!
  const input = {
    facts,
    local: {
      containers: new Map(),
      volumes: { names: new Set<string>(), mounts: [] },
      reports: new Map(),
    },
    members: [...host.members.values()],
  }

  return fuzz({ runs: 300, outcomes: PARSED_OR_REFUSED }, (random) => {
    const original = random.pick(records)
    const changed = [mutateValue(original, random)].filter(isTableEntry)
    const all = [...records.filter((record) => record !== original), ...changed]
    const table = createTable({
      by: 'h1',
      incarnation: '1',
      now: () => 1_800_000_020_000,
      records: all,
    })
    table.merge([])
    const schedule = createScheduler({ self: 'h1', table, hasPeer: false })
    // At once, and after the time for which a host waits for its peers.
    for (const now of [0, 60_000]) {
      const { view } = schedule({ ...input, now, clock: table.now() + now })
      assert.doesNotMatch(actOn(view), /[^\n -~]|bank\.com|passwd/)
    }
    return countRecords(all) < countRecords(records) ? 'refused' : 'accepted'
  })
})
