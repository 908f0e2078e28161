import type { HostClient } from '../../connect/api/host-client.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { ServiceView } from '../../views/service-view.ts'
import type { OperationContext } from '../context.ts'
import { followProject } from './follow-project.ts'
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
  warnOfDependencies(
    scaled.filter(({ wanted }) => wanted > 0),
    err,
  )
  for (const { name, run, wanted } of scaled) {
    if (run && wanted !== replicas[name])
      warn(err, `${name} is a job: its new replicas run at the next serfnode up`)
  }
  return scaled
}
