import { updateHostSpec } from '../../../src/scheduler/host-spec.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { placed } from '../../runtime/replicas/fixtures.ts'
import { isUp } from '../simulated-host.ts'
import { createSimulation, type Simulation } from '../simulation.ts'

export const db = (changes: Partial<ServiceSpec> = {}): ServiceSpec =>
  placed(
    { has_data: true, most_per_host: 1 },
    { replicas: 3, in_place: true, members: { volumes: ['data'] }, ...changes },
  )

export const NEXT = { version: 'bbbbbbbb' }

export const PRIMARY = { primary: { port: 8008, path: '/primary' } }

export const withMembers = (hosts = 3, spec = db(), seed = 1): Simulation => {
  const sim = createSimulation(hosts, seed)
  sim.up('h1', { db: spec })
  sim.run(8_000)
  return sim
}

export const hostOf = (sim: Simulation, number: number) =>
  sim.hosts.find(({ containers }) => containers.has(`shop/db/${number}`))!

export const containerOf = (sim: Simulation, number: number) =>
  hostOf(sim, number).containers.get(`shop/db/${number}`)!

export const setPrimary = (sim: Simulation, number: number, isPrimary = true): void => {
  containerOf(sim, number).isPrimary = isPrimary
  hostOf(sim, number).wakeAt = 0
  sim.run(2_000)
}

/** The members that are ready on a host that is on, and have not been told to stop. */
export const listServing = ({ hosts, time }: Simulation): string[] =>
  hosts.flatMap(({ isOn, containers }) =>
    [...containers].flatMap(([key, container]) =>
      isOn && key.includes('/db/') && isUp(container, time.now) && container.exitsAt === undefined
        ? key
        : [],
    ),
  )

/** Runs the simulation, and returns the lowest number of serving members. */
export const runAndCount = (sim: Simulation, ms: number): number => {
  let fewest = Number.POSITIVE_INFINITY
  sim.run(ms, () => {
    fewest = Math.min(fewest, listServing(sim).length)
  })
  return fewest
}

export const listUpdated = (sim: Simulation): number[] =>
  sim.startedVersions.flatMap((start) =>
    start.startsWith('shop/db/') && start.endsWith(NEXT.version) ? Number(start[8]) : [],
  )

export const drain = (sim: Simulation, by: string, host: string, update = {}): void =>
  sim.on(by, (table, view) => updateHostSpec(table, view, host, { drained: true, ...update }))
