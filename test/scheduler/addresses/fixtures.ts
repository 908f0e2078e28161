import assert from 'node:assert/strict'
import { contains, overlaps } from '../../../src/lib/ip.ts'
import { clusterNetworks } from '../../../src/scheduler/addresses/cluster-networks.ts'
import { findAddressProblems } from '../../../src/scheduler/addresses/problems.ts'
import { toTopology } from '../../../src/scheduler/addresses/topology.ts'
import { deleteServices } from '../../../src/scheduler/desired-state.ts'
import type { NetworkAttachment, NetworkDefinition } from '../../../src/spec/service/networking.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { currentNotices } from '../../../src/views/placement-view.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import type { Simulation } from '../simulation.ts'

export const NET = 'shop_default'

type IpamConfig = NonNullable<NetworkDefinition['ipam']>['config'][number]

export const network = (changes: Partial<NetworkDefinition> = {}): NetworkDefinition => ({
  name: NET,
  scope: 'cluster',
  external: false,
  driver: 'bridge',
  internal: false,
  labels: { 'com.docker.compose.project': (changes.name ?? NET).split('_')[0]! },
  options: {},
  ...changes,
})

export const withSubnet = (subnet: string, config: IpamConfig = {}, name = NET) =>
  network({ name, ipam: { config: [{ subnet, ...config }] } })

/** A service on one network. With a fixed address it is `direct`. */
export const on = (
  definition: NetworkDefinition = network(),
  changes: Partial<ServiceSpec> = {},
  attachment: Partial<NetworkAttachment> = {},
): ServiceSpec =>
  spec({
    networking: {
      attachments: [{ network: definition, is_default: true, aliases: [], ...attachment }],
      addressing: attachment.ipv4_address || attachment.ipv6_address ? 'direct' : 'virtual',
      ports: [],
      links: [],
    },
    ...changes,
  })

export const NEXT = { version: 'bbbbbbbb' }

export const stateOf = (sim: Simulation, id = 'h1') => sim.host(id).view!.state

export const networkOf = (sim: Simulation, name = NET, id = 'h1') =>
  clusterNetworks(stateOf(sim, id).services).get(name)!

export const addressOf = (sim: Simulation, service: string, name = NET): string =>
  stateOf(sim).services.get(`shop/${service}`)!.networks![name]!.address.ipv4

export const sliceOf = (sim: Simulation, id: string, name = NET) =>
  stateOf(sim, id).hosts.get(id)?.slices?.[name]

export const topologyOf = (sim: Simulation, id = 'h1') => toTopology(sim.host(id).view!)

export const problemsOf = (sim: Simulation, id = 'h1'): string =>
  findAddressProblems(sim.host(id).view!).join('\n')

export const noticesOf = (sim: Simulation): string =>
  currentNotices(sim.host('h1').view!, 0)
    .map(({ text }) => text)
    .join('\n')

export const down = (sim: Simulation, project = 'shop', names?: string[]): void =>
  sim.on('h1', (table, view) => deleteServices(table, view, project, names))

export const setRoutes = (sim: Simulation, id: string, routes: string[]): void => {
  Object.assign(sim.host(id), { routes, wakeAt: 0 })
  sim.run(1_500)
}

/** Asserts that `up` fails with this message, and writes nothing. */
export const assertRefused = (
  sim: Simulation,
  services: Record<string, ServiceSpec>,
  message: RegExp,
  project = 'shop',
): void => {
  const before = sim.host('h1').table.index()
  assert.throws(() => sim.up('h1', services, project), { code: 'conflict', message })
  assert.equal(sim.host('h1').table.index(), before)
}

/** Judges by the stored records and the containers, not by the rules that resolve conflicts. */
export const assertConsistent = (sim: Simulation, label = ''): void => {
  const { services, hosts } = stateOf(sim)
  const layouts = new Map<string, { subnet: string; reserved: string[] }>()
  const owners = new Map<string, string>()
  const own = (name: string, address: string, owner: string): void => {
    const { subnet, reserved } = layouts.get(name) ?? assert.fail(`${label}: ${name} is gone`)
    const isUsable = contains(subnet, address) && !reserved.some((each) => overlaps(each, address))
    assert.ok(isUsable, `${label}: ${owner} has ${address}`)
    assert.equal(owners.get(address), undefined, `${label}: ${owner} also has ${address}`)
    owners.set(address, owner)
  }
  for (const [serviceKey, { networks = {} }] of services) {
    for (const [name, { layout, address }] of Object.entries(networks)) {
      const { subnet, gateway, router, dockerRange, exportRange = router } = layout
      const summary = { subnet, reserved: [gateway, router, dockerRange, exportRange] }
      assert.deepEqual(layouts.get(name) ?? summary, summary, label)
      layouts.set(name, summary)
      own(name, address.ipv4, serviceKey)
    }
  }
  const subnets = [...layouts.values()].map(({ subnet }) => subnet)
  for (const a of subnets) assert.equal(subnets.filter((b) => overlaps(a, b)).length, 1, label)
  for (const [id, { slices = {} }] of hosts) {
    for (const [name, { transit, addresses }] of Object.entries(slices)) {
      for (const address of [transit, ...addresses]) own(name, address, id)
    }
  }
  for (const { id, containers } of sim.hosts) {
    for (const [key, { addresses = {} }] of containers) {
      for (const address of Object.values(addresses)) {
        const isOwn = owners.get(address) === id || `${owners.get(address)}/1` === key
        assert.ok(isOwn, `${label}: ${key} on ${id} has ${address} of ${owners.get(address)}`)
      }
    }
  }
}
