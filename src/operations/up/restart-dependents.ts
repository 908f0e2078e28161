// `depends_on` with `restart: true`: a service is restarted when `up` has replaced that dependency.

import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { ServiceDeps } from '../down/remove-services.ts'
import { assertNoProblems, createReplicaControl } from '../lifecycle/replica-control.ts'
import { restartReplicas } from '../lifecycle/restart-replicas.ts'
import type { Specs } from './adjust-specs.ts'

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

/** Call this before the specs are sent, and the function that it returns when the project has settled. */
export const prepareDependentRestarts = async (
  project: string,
  specs: Specs,
  { host, progress, context }: ServiceDeps,
): Promise<(after: readonly ServiceView[]) => Promise<void>> => {
  const isUsed = Object.values(specs).some(({ needs }) => needs.some(({ restart }) => restart))
  const before = isUsed ? (await host.services()).filter((each) => each.project === project) : []

  return async (after) => {
    const stale = findStaleDependents(specs, { before, after })
    if (stale.length === 0) return
    progress.update(`restarting ${stale.join(', ')}: a dependency was replaced`)
    const placement = await host.hosts()
    const cluster = { node: host, placement, engines: toHostEngines(host, placement) }
    const control = createReplicaControl(cluster, context)
    const targets = (await control.targets({ project })).filter(
      ({ service, view }) => stale.includes(service) && view?.status?.state === 'running',
    )
    const problems = await restartReplicas(control, targets, { restartLinks: [], isRolling: true })
    progress.done()
    assertNoProblems(problems)
  }
}
