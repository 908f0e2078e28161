import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { awaitReplicas } from './await-replicas.ts'
import { attemptEach, type ReplicaControl, withoutProblems } from './replica-control.ts'
import {
  outOfReach,
  type ReplicaProblem,
  type ReplicaTarget,
  takesRequests,
} from './replica-target.ts'

/** How long the report of a removal may take to reach this host. */
const REPORT_TIMEOUT_MS = 60_000

/** Removes replicas that are at rest. They stay removed until `up` or `create`. */
export const removeReplicas = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { volumes }: { volumes: boolean },
): Promise<ReplicaProblem[]> => {
  const problems = [
    ...targets.filter(({ view, engine }) => view && !engine).map(outOfReach),
    ...(await control.request(targets.filter(takesRequests), { action: 'remove', volumes })),
    ...(await attemptEach(
      targets.filter(({ view }) => !view),
      control.context,
      async ({ containers: [stray] }) =>
        stray && ignoreNotFound(stray.docker.removeContainer(stray.containerId, { volumes })),
    )),
  ]
  const unconfirmed = await awaitReplicas(control, withoutProblems(targets, problems), {
    judge: ({ status }) => status?.removed === true,
    timeoutMs: REPORT_TIMEOUT_MS,
    timeoutText: 'has not been removed',
  })
  return [...problems, ...unconfirmed]
}
