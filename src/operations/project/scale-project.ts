import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { followProject } from './follow-project.ts'
import { changedByAnother } from './guard-releases.ts'
import { readServiceFailure, warnOfDependencies } from './outcome.ts'

/** By service name. */
type ReplicaCounts = Readonly<Record<string, number>>

/** The states of the project, from when the host has stored the counts until it has settled. */
export const startScaling = (host: HostClient, project: string, replicas: ReplicaCounts) =>
  host.follow(`/v1/projects/${project}/scale`, { replicas })

/** Resolves to the scaled services once they are ready. */
export const scaleProject = async (
  host: HostClient,
  project: string,
  replicas: ReplicaCounts,
  context: OperationContext,
): Promise<ServiceView[]> => {
  const { err } = context
  const views = await followProject(
    startScaling(host, project, replicas),
    createProgress(err),
    context,
    'the hosts go on scaling; to wait for them, repeat the command',
  )
  const scaled = views.filter(({ name }) => Object.hasOwn(replicas, name))
  const failure = await readServiceFailure(
    { host, context },
    scaled,
    new Map(scaled.map(({ name, version }) => [name, version])),
  )
  if (failure) throw failure
  const lost = findLostCount(replicas, scaled)
  if (lost) throw changedByAnother(lost, commandPrefix(context))
  warnOfDependencies(
    scaled.filter(({ wanted }) => wanted > 0),
    views,
    err,
    commandPrefix(context),
  )
  for (const { name, run, wanted } of scaled) {
    if (run && wanted !== replicas[name])
      warn(err, `${name} is a job: its new replicas run at the next up`)
  }
  return scaled
}

/** A job keeps the replicas of its run, whatever its count. */
const findLostCount = (
  replicas: ReplicaCounts,
  views: readonly ServiceView[],
): string | undefined =>
  Object.entries(replicas).flatMap(([name, count]) => {
    const view = views.find((each) => each.name === name)
    if (!view) return `${name} was removed`
    return view.run || view.wanted === count ? [] : `${name} was scaled to ${view.wanted}`
  })[0]
