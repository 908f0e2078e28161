// Stopping on the way out of another command, which goes on without hosts that are unreachable.

import { connectClusterEngines } from '../../connect/engine/cluster-engines.ts'
import type { OperationContext } from '../context.ts'
import { assertNoProblems, createReplicaControl } from '../lifecycle/replica-control.ts'
import { isAtRest, isRunning, takesRequests } from '../lifecycle/replica-target.ts'
import type { StopOptions } from '../lifecycle/stop-replicas.ts'
import { killReplicas, stopReplicas } from '../lifecycle/stop-replicas.ts'

const findStoppable = async (
  project: string,
  services: readonly string[],
  context: OperationContext,
) => {
  const control = createReplicaControl(await connectClusterEngines(context), context)
  const targets = (await control.targets({ project })).filter(
    (target) =>
      (services.length === 0 || services.includes(target.service)) &&
      (isRunning(target) || (takesRequests(target) && !isAtRest(target))),
  )
  return { control, targets }
}

/** Stops these services, or all of the project, on all hosts. */
export const stopProjectServices = async (
  project: string,
  services: readonly string[],
  options: Pick<StopOptions, 'timeoutS' | 'skipsCopies'>,
  context: OperationContext,
): Promise<void> => {
  const { control, targets } = await findStoppable(project, services, context)
  assertNoProblems(await stopReplicas(control, targets, options))
}

export const killProjectServices = async (
  project: string,
  services: readonly string[],
  context: OperationContext,
): Promise<void> => {
  const { control, targets } = await findStoppable(project, services, context)
  assertNoProblems(await killReplicas(control, targets, { signal: 'SIGKILL' }))
}
