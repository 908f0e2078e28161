import { createHostClient } from '../../../connect/api/host-client.ts'
import type { ProjectProgress } from '../../../connect/api/routes.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { UpdateOptions } from '../../../scheduler/recreate.ts'
import type { NewRelease } from '../../../scheduler/releases/new-release.ts'
import type { ProjectSettings } from '../../../spec/service/project-settings.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { ServiceDeps } from '../../down/remove-services.ts'
import { prepareResume } from '../../lifecycle/resume-replicas.ts'
import { type Follow, withRollout } from '../../project/follow-project.ts'
import { guardReleases } from '../../project/guard-releases.ts'
import type { DeploySource } from '../../releases/deploy-source.ts'
import type { Specs } from '../adjust-specs.ts'
import { parseScale, type UpOptions } from '../options.ts'
import { prepareDependentRestarts } from './restart-dependents.ts'

export type ApplyOptions = Pick<UpOptions, 'start' | 'scale' | 'waitTimeout'> &
  UpdateOptions & {
    /** As in Compose, an `up` in the foreground lives on when another command changes a service. */
    isAttached?: boolean
  }

type StoreOptions = ApplyOptions & {
  current: readonly ServiceView[] | undefined
  source?: DeploySource
  settings?: Partial<ProjectSettings>
  /** Called once the node has the specs, before any wait. */
  onStored?(): Promise<void>
}

/** All services of the project, and the releases that were made unless the node is an older one. */
type Applied = {
  services: readonly ServiceView[]
  released: readonly NewRelease[] | undefined
  /** By service. The node may store a spec under a version of its own. */
  versions: ReadonlyMap<string, string>
}

/** Stores the specs, and waits until the project has settled. */
export const applySpecs = async (
  project: string,
  specs: Specs,
  options: StoreOptions,
  deps: ServiceDeps,
): Promise<Applied> => {
  const { waitTimeout = 0 } = options
  const expired = new AbortController()
  const timer = waitTimeout > 0 ? setTimeout(() => expired.abort(), waitTimeout * 1000) : undefined
  const signal = AbortSignal.any([deps.context.signal, expired.signal])
  const host = createHostClient(deps.host.docker, deps.host.id, signal)
  const context = { ...deps.context, signal }
  let isStored = false
  const onStored = async (): Promise<void> => {
    isStored = true
    await options.onStored?.()
  }
  try {
    return await withRollout(Object.keys(specs), deps.progress, context, (follow) =>
      storeAndStart(project, specs, { ...options, onStored }, { ...deps, host, context, follow }),
    )
  } catch (error) {
    if (!expired.signal.aborted) throw error
    const next = isStored
      ? describeUnfinishedUp(project)
      : 'the node has not confirmed the request, so the hosts may not have it; repeat the command'
    throw new CommandError('failed', `${project} is not ready after ${waitTimeout} s`, {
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
  options: StoreOptions,
  { host, progress, context, follow }: ServiceDeps & { follow: Follow },
): Promise<Applied> => {
  let stored: Promise<void> | undefined
  let released: Applied['released']
  const versions = new Map<string, string>()
  const guarded = Object.keys(specs).filter((name) => !options.isAttached || specs[name]?.is_job)
  async function* noteReleases(states: AsyncIterable<ProjectProgress>) {
    for await (const state of states) {
      released ??= state.released
      stored ??= options.onStored?.()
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
  const resume =
    options.start === false
      ? undefined
      : await prepareResume(project, specs, options, { host, progress, context })
  // An older node refuses fields that it does not know, so the defaults are left out.
  let services = await send('up', {
    services: specs,
    ...(options.recreate === false && { recreate: false }),
    ...(options.rollback === false && { rollback: false }),
    ...options.settings,
    ...options.source,
  })
  const replicas = findOverriddenCounts(services, specs, options)
  if (Object.keys(replicas).length > 0) services = await send('scale', { replicas })
  if (await resume?.(services)) services = await send('up', { services: {} })
  await restartDependents(services)
  return { services, released, versions }
}

/** An earlier `serfnode scale` outlasts an `up` with the file's number, but not `--scale`. */
const findOverriddenCounts = (
  services: readonly ServiceView[],
  specs: Specs,
  { scale = [] }: ApplyOptions,
): Record<string, number> =>
  Object.fromEntries(
    [...new Map(scale.map(parseScale))].filter(
      ([name, count]) =>
        Object.hasOwn(specs, name) &&
        services.some((service) => service.name === name && service.wanted !== count),
    ),
  )
