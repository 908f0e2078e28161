// Scales one service in a simulated cluster, and prints what that costs a host.
// Arguments: the number of services, and of changes.
import { renderRouterFiles } from '../../src/network/router/router-files.ts'
import { assignExportAddresses } from '../../src/network/topology/export-addresses.ts'
import { assignLinkAddresses } from '../../src/network/topology/link-addresses.ts'
import { planRouter } from '../../src/network/topology/plan-router.ts'
import { toTopology } from '../../src/scheduler/addresses/topology.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import { toReplicaListing } from '../../src/views/replica-listing.ts'
import { NET, on, withSubnet } from '../../test/scheduler/addresses/fixtures.ts'
import { createSimulation } from '../../test/scheduler/simulation.ts'

export type HostPassCost = { ms: number[]; MB: number[] }

const [services = 20, changes = 1] = process.argv.slice(2).map(Number)
const HOSTS = 3
const REPLICAS = 10
const UPLINK = {
  network: 'serfnode',
  subnet: '240.0.0.0/22',
  gateway: '240.0.0.1',
  node: '240.0.0.2',
  address: '240.0.0.3',
}

const deriveOutputs = (view: ClusterView) => {
  const topology = toTopology(view)
  const known = { dockerIds: new Map([[NET, 'id']]), proxyTargets: [], legacyBackends: new Map() }
  const { exports } = assignExportAddresses(topology, known)
  const config = planRouter(topology, { ...known, exports, links: assignLinkAddresses(topology) })
  const files = renderRouterFiles(config, UPLINK)
  return { config, files, listing: toReplicaListing(view, new Map()) }
}

const liveMb = (): number => {
  globalThis.gc?.()
  return process.memoryUsage().heapUsed / 1e6
}

const service = (replicas: number) => on(withSubnet('10.60.0.0/16'), { replicas })
const sim = createSimulation(HOSTS)
const emptyMb = liveMb()
const specs = Array.from({ length: services }, (_, index) => [`s${index}`, service(REPLICAS)])
sim.up('h1', Object.fromEntries(specs))
sim.run(10_000)

const cost: HostPassCost = { ms: [], MB: [] }
for (let change = 1; change <= changes; change++) {
  const start = process.cpuUsage()
  sim.up('h1', { s0: service(REPLICAS + change) })
  sim.run(5_000)
  const outputs = sim.hosts.map(({ view }) => deriveOutputs(view!))
  const { user, system } = process.cpuUsage(start)
  cost.ms.push((user + system) / 1000 / HOSTS)
  cost.MB.push((liveMb() - emptyMb) / HOSTS)
  const ready = outputs[0]?.listing.replicas.filter(({ health }) => health === 'ready').length
  if (ready !== services * REPLICAS + change) throw new Error(`only ${ready} replicas are ready`)
}
console.log(JSON.stringify(cost))
