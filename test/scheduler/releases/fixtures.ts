import { planProject } from '../../../src/scheduler/desired-state.ts'
import { writeEdits } from '../../../src/scheduler/write-edits.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { type ReleaseView, toReleaseViews } from '../../../src/views/release-view.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { spec } from '../../runtime/replicas/fixtures.ts'
import type { Simulation } from '../simulation.ts'

/** The version `aaaaaaaa` for `a`, with the password `secret-a`. */
export const version = (name: string, changes: Partial<ServiceSpec> = {}): ServiceSpec =>
  spec({
    version: name.repeat(8),
    container: { Image: 'app', Env: [`PASSWORD=secret-${name}`] },
    ...changes,
  })

export const broken = (name: string): ServiceSpec => version(name, { image: 'bad' })

/** Deploys each as `web`, and lets its rollout end. */
export const deploy = (sim: Simulation, host: string, ...specs: ServiceSpec[]): void => {
  for (const web of specs) {
    sim.up(host, { web })
    sim.run(4_000)
  }
}

/** Like a host of an older version, it writes only the service's record. */
export const upWithoutHistory = (sim: Simulation, host: string, web: ServiceSpec): void => {
  const { table, view } = sim.host(host)
  writeEdits(table, host, planProject(table, view!, 'shop', { services: { web } }, {}))
}

export const releasesOn = (sim: Simulation, host: string): ReleaseView[] => {
  const view = sim.host(host).view!
  return toReleaseViews(view.state, toServiceViews(view, new Map()))
}

/** Oldest first, as `2 b rolled-back`. A star marks the current one. */
export const summarize = (sim: Simulation, host = 'h1'): string[] =>
  releasesOn(sim, host)
    .map(
      ({ number, version, outcome, is_current }) =>
        `${number} ${version[0]} ${outcome}${is_current ? '*' : ''}`,
    )
    .reverse()

export const storedText = (sim: Simulation): string =>
  JSON.stringify(sim.hosts.map(({ table }) => table.all()))
