import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { toPlacementView } from '../../../src/views/placement-view.ts'
import type { SimulatedHost } from '../simulated-host.ts'
import { createSimulation, type Simulation } from '../simulation.ts'

/** Hosts of this release that know each other. */
export const createCluster = (hosts = 3, seed = 1): Simulation => {
  const sim = createSimulation(hosts, seed)
  for (const host of sim.hosts) host.wakeAt = 0
  sim.run(1_000)
  return sim
}

export const deploy = (services: Record<string, ServiceSpec>, hosts = 3, seed = 1): Simulation => {
  const sim = createCluster(hosts, seed)
  sim.up('h1', services)
  sim.run(8_000)
  return sim
}

export const hostOf = (sim: Simulation, replica: string): SimulatedHost =>
  sim.host(sim.where(replica)[0]!)

export const otherThan = (sim: Simulation, { id }: SimulatedHost): string =>
  sim.hosts.find((host) => host.id !== id)!.id

/** Ends the program of a replica such as `web/1`. */
export const crash = (host: SimulatedHost, replica: string): void => {
  const container = host.containers.get(`shop/${replica}`)
  if (container) container.upAt = undefined
  host.wakeAt = 0
}

export const hostViewOn = (sim: Simulation, viewer: string, id: string) =>
  toPlacementView(sim.host(viewer).view!, 0).hosts.find((host) => host.id === id)!
