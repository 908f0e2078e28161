import type { ServiceDependency, ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toPlacementView } from '../../src/views/placement-view.ts'
import { toServiceViews } from '../../src/views/service-view.ts'
import { spec } from '../runtime/replicas/fixtures.ts'
import { createSimulation, type Simulation } from './simulation.ts'

/** The images are those of simulated-run.ts. */
export const job = (image = 'job', changes: Partial<ServiceSpec> = {}): ServiceSpec =>
  spec({ image, is_job: true, in_place: true, restart: { policy: 'no' }, ...changes })

export const needing = (
  service: string,
  condition: ServiceDependency['condition'],
  changes: Partial<ServiceSpec> = {},
): ServiceSpec => spec({ needs: [{ service, condition }], ...changes })

export const afterJob = (changes: Partial<ServiceSpec> = {}): ServiceSpec =>
  needing('migrate', 'service_completed_successfully', changes)

export const deployed = (services: Record<string, ServiceSpec>, hosts = 3): Simulation => {
  const sim = createSimulation(hosts)
  sim.up('h1', services)
  sim.run(8_000)
  return sim
}

/** The hosts on which a service was started, in order. */
export const startsOf = (sim: Simulation, name: string): string[] =>
  sim.starts.flatMap((start) => (start.startsWith(`shop/${name}/`) ? start.slice(-2) : []))

export const serviceOn = (sim: Simulation, host: string, name: string) =>
  toServiceViews(sim.host(host).view!, new Map()).find((service) => service.name === name)!

export const replicaOn = (sim: Simulation, host: string, name: string) =>
  toPlacementView(sim.host(host).view!, 0).replicas.find(({ service }) => service === name)!
