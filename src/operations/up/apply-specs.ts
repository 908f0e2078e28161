import { createHostClient } from '../../connect/api/host-client.ts'
import type { ProjectProgress } from '../../connect/api/routes.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { UpdateOptions } from '../../scheduler/recreate.ts'
import type { NewRelease } from '../../scheduler/releases/new-release.ts'
import type { ProjectSettings } from '../../spec/service/project-settings.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { isJob } from '../../spec/service/service-spec.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { ServiceDeps } from '../down/remove-services.ts'
import { assertNoProblems, openReplicaControl } from '../lifecycle/replica-control.ts'
import { restartReplicas } from '../lifecycle/restart-replicas.ts'
import { prepareResume } from '../lifecycle/resume-replicas.ts'
import { type Follow, withRollout } from '../project/follow-project.ts'
import { guardReleases } from '../project/guard-releases.ts'
import type { DeploySource } from '../releases/deploy-source.ts'

export type StoreRequest = {
  /** The fields of the node's request, beside the specs. */
  fields?: UpdateOptions & Partial<ProjectSettings> & DeploySource
  /** By service, from `--scale`. */
  counts?: ReadonlyMap<string, number>
  /** The services that another command must not change meanwhile. By default all. */
  guarded?: readonly string[]
  leavesStopped?: boolean
  timeoutS: number | undefined
  /** The project's services, if nothing that takes time has happened since they were read. */
  current?: readonly ServiceView[] | undefined
  /** Called once the node has the specs, before any wait. */
  onStored?(): Promise<void>
}

/** All services of the project, and the releases that were made. */
type Applied = {
  services: readonly ServiceView[]
  released: readonly NewRelease[]
  /** By service. The node may store a spec under a version of its own. */
  versions: ReadonlyMap<string, string>
}

/** Stores the specs, and waits until the project has settled. */
export const applySpecs = async (
  project: string,
  specs: Specs,
  request: StoreRequest,
  deps: ServiceDeps,
): Promise<Applied> => {
  const { timeoutS = 0 } = request
  const expired = new AbortController()
  const timer = timeoutS > 0 ? setTimeout(() => expired.abort(), timeoutS * 1000) : undefined
  const signal = AbortSignal.any([deps.context.signal, expired.signal])
  const host = createHostClient(deps.host.docker, deps.host.id, signal)
  const context = { ...deps.context, signal }
  let isStored = false
  const onStored = async (): Promise<void> => {
    isStored = true
    await request.onStored?.()
  }
  try {
    return await withRollout(Object.keys(specs), deps.progress, context, (follow) =>
      storeAndStart(project, specs, { ...request, onStored }, { ...deps, host, context, follow }),
    )
  } catch (error) {
    if (!expired.signal.aborted) throw error
    const next = isStored
      ? describeUnfinishedUp(project)
      : 'the node has not confirmed the request, so the hosts may not have it; repeat the command'
    throw new CommandError('failed', `${project} is not ready after ${timeoutS} s`, {
      hint: `${next}\nsee what it waits for with: ${commandPrefix(context)} ps`,
    })
  } finally {
    clearTimeout(timer)
  }
}

/** Only the command starts stopped replicas, restarts dependents and overrides an earlier `scale`. */
export const describeUnfinishedUp = (project: string): string =>
  `the hosts go on deploying ${project}; to wait for them and finish the rest, repeat the command`

const storeAndStart = async (
  project: string,
  specs: Specs,
  request: StoreRequest,
  { host, progress, context, follow }: ServiceDeps & { follow: Follow },
): Promise<Applied> => {
  let stored: Promise<void> | undefined
  let released: Applied['released'] | undefined
  const versions = new Map<string, string>()
  const { fields, counts = new Map(), guarded = Object.keys(specs), current } = request
  async function* noteReleases(states: AsyncIterable<ProjectProgress>) {
    for await (const state of states) {
      released ??= state.released
      stored ??= request.onStored?.()
      await stored
      yield state
    }
  }
  const send = (action: 'up' | 'scale', body: object) => {
    const states = noteReleases(host.follow(`/v1/projects/${project}/${action}`, body))
    return follow(guardReleases(states, guarded, versions, commandPrefix(context)))
  }
  const restartDependents = await prepareDependentRestarts(project, specs, {
    host,
    progress,
    context,
  })
  const resume = request.leavesStopped
    ? undefined
    : await prepareResume(project, specs, { current }, { host, progress, context })
  let services = await send('up', { services: specs, ...fields })
  const replicas = findOverriddenCounts(services, specs, counts)
  if (Object.keys(replicas).length > 0) services = await send('scale', { replicas })
  if (await resume?.(services)) services = await send('up', { services: {} })
  await restartDependents(services)
  return { services, released: released ?? [], versions }
}

/** An earlier `serfnode scale` outlasts an `up` with the file's number, but not `--scale`. */
const findOverriddenCounts = (
  services: readonly ServiceView[],
  specs: Specs,
  counts: ReadonlyMap<string, number>,
): Record<string, number> =>
  Object.fromEntries(
    [...counts].filter(
      ([name, count]) =>
        Object.hasOwn(specs, name) &&
        services.some((service) => service.name === name && service.wanted !== count),
    ),
  )

// `depends_on` with `restart: true`: a service is restarted when `up` has replaced that dependency.
// The node marks the replicas as due, which outlasts this command. Comparing the project before and
// after also covers a replica that has started during the update.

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
