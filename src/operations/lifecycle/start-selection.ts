// What `start` and `restart` make of a selection, for the top-level and the compose command alike.

import { requireHost } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import { isJob, isRunning, type ReplicaTarget, targetName } from './replica-target.ts'
import type { TargetSelection } from './select-targets.ts'
import type { ServiceLinks } from './service-graph.ts'
import { isJobThatHasRun } from './start-replicas.ts'

/** Without the node no replica is known, so the command would succeed in starting none. */
export const requireAnsweringNode = async ({ control }: TargetSelection): Promise<void> => {
  if (control.node) return
  await requireHost(control.context)
  throw new CommandError(
    'no-node',
    'the node of this host does not answer, so nothing was started',
    {
      hint: [{ text: 'see its state with', command: 'serfnode ps' }],
    },
  )
}

/**
 * Leaves out what `compose rm` has removed, and a job that has run, unless it is named. Throws
 * CommandError if a removed replica is named.
 */
export const selectStartable = (
  { isNamed }: Pick<TargetSelection, 'isNamed'>,
  targets: readonly ReplicaTarget[],
): ReplicaTarget[] => {
  const removed = targets.filter(({ view }) => view?.status?.removed)
  const missed = removed.length === targets.length ? removed[0] : removed.find(isNamed)
  if (missed) {
    throw new CommandError(
      'not-found',
      `${targetName(missed)} has no container to start: it was removed`,
      {
        hint: [{ text: 'create it again with', command: `serfnode up ${missed.service}` }],
      },
    )
  }
  return targets.filter((target) => {
    const hasHadItsRun = isJobThatHasRun(target) || (isJob(target) && isRunning(target))
    return target.view && !removed.includes(target) && (isNamed(target) || !hasHadItsRun)
  })
}

/** Each service with its dependencies that have `restart: true`: in the file, or else as deployed. */
export const findRestartLinks = async (
  { control }: TargetSelection,
  project?: ComposeProject,
): Promise<ServiceLinks[]> => {
  if (!project) {
    const services = await control.services()
    return services.map(({ project, name, restarts_with = [] }) => ({
      project,
      name,
      needs: restarts_with,
    }))
  }
  return Object.entries(project.services).map(([name, { depends_on = {} }]) => ({
    project: project.name,
    name,
    needs: Object.keys(depends_on).filter((dependency) => depends_on[dependency]?.restart),
  }))
}
