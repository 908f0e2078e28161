import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { PreviousLog } from '../../spec/task/previous-log.ts'
import { exitReason } from '../observed-container.ts'
import type { ObservedReplicas } from '../replicas/observed-replicas.ts'

/** Those of a container that was asked to stop: by SIGINT, SIGKILL or SIGTERM. */
const STOP_CODES = [0, 130, 137, 143]
const DEFAULT_HEALTH_RETRIES = 3

export const describeContainerEnding = (
  container: ContainerInspect,
): Pick<PreviousLog, 'ending' | 'failed' | 'ended' | 'exit_code'> => {
  const { Running, ExitCode: exitCode, OOMKilled: oom, FinishedAt } = container.State
  const isUnhealthy = failsHealthCheck(container)
  const ending = `${isUnhealthy ? 'unhealthy, ' : ''}${Running ? 'still running' : exitReason({ exitCode, oom })}`
  if (Running) return { ending, failed: isUnhealthy }
  const failed = isUnhealthy || oom || !STOP_CODES.includes(exitCode)
  return { ending, failed, ended: FinishedAt, exit_code: exitCode }
}

/** The status does not tell, since Docker calls every stopped container unhealthy. */
const failsHealthCheck = ({ State, Config }: ContainerInspect): boolean =>
  (State.Health?.FailingStreak ?? 0) >= (Config.Healthcheck?.Retries || DEFAULT_HEALTH_RETRIES)

/** Whether a replica's container is on its way out, or fails although it may run at this moment. */
export const isLeavingOrFailing = (
  replicaId: string,
  { rollout, replicas }: Pick<ObservedReplicas, 'rollout' | 'replicas'>,
): boolean => {
  const { intent = 'drain' } = rollout.replicas.find(({ id }) => id === replicaId) ?? {}
  const { failure, status } = replicas.get(replicaId) ?? {}
  return intent === 'drain' || failure !== undefined || Boolean(status?.crash_loop)
}
