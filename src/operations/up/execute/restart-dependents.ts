// `depends_on` with `restart: true`: a service is restarted when `up` has replaced that dependency.
// The node marks the replicas as due, which outlasts this command. Comparing the project before and
// after also covers a replica that has started during the update.

import { isJob } from '../../../spec/service/service-spec.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { ServiceDeps } from '../../down/remove-services.ts'
import { assertNoProblems, openReplicaControl } from '../../lifecycle/replica-control.ts'
import { restartReplicas } from '../../lifecycle/restart-replicas.ts'
import type { Specs } from '../adjust-specs.ts'

type ProjectChange = { before: readonly ServiceView[]; after: readonly ServiceView[] }

/** The requested services that have kept running while such a dependency was replaced. */
export const findStaleDependents = (specs: Specs, { before, after }: ProjectChange): string[] => {
  const compare = (name: string): 'replaced' | 'kept' | undefined => {
    const [old, current] = [before, after].map((all) => all.find((each) => each.name === name))
    if (!old || current?.state !== 'ready') return undefined
    if (old.version !== current.version) return 'replaced'
    return old.replicas.some(({ state }) => state === 'running') ? 'kept' : undefined
  }
  return Object.entries(specs).flatMap(([name, spec]) => {
    const isStale =
      !isJob(spec) &&
      compare(name) === 'kept' &&
      spec.needs.some(({ service, restart }) => restart && compare(service) === 'replaced')
    return isStale ? name : []
  })
}

/** The requested services with their runs that this or an interrupted `up` has yet to restart. */
export const findDueRuns = (specs: Specs, change: ProjectChange): Map<string, string[]> => {
  const stale = findStaleDependents(specs, change)
  const due = new Map<string, string[]>()
  for (const { name, state, replicas } of change.after) {
    if (!Object.hasOwn(specs, name) || state !== 'ready') continue
    const runs = replicas.filter(({ restart_due }) => restart_due || stale.includes(name))
    if (runs.length > 0)
      due.set(
        name,
        runs.map(({ since }) => since),
      )
  }
  return due
}

/** Call this before the specs are sent, and the function that it returns when the project has settled. */
export const prepareDependentRestarts = async (
  project: string,
  specs: Specs,
  { host, progress, context }: ServiceDeps,
): Promise<(after: readonly ServiceView[]) => Promise<void>> => {
  const isUsed = Object.values(specs).some(({ needs }) => needs.some(({ restart }) => restart))
  const before = isUsed ? (await host.services()).filter((each) => each.project === project) : []

  return async (after) => {
    const due = findDueRuns(specs, { before, after })
    if (due.size === 0) return
    progress.update(`restarting ${[...due.keys()].join(', ')}: a dependency was replaced`)
    const control = await openReplicaControl(host, context)
    const targets = (await control.targets({ project })).filter(
      ({ service, view }) =>
        view?.status?.state === 'running' && due.get(service)?.includes(view.status.since),
    )
    const problems = await restartReplicas(control, targets, { restartLinks: [], isRolling: true })
    progress.done()
    assertNoProblems(problems)
  }
}
