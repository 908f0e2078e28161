import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { RolloutPlan } from './rollout.ts'

export type ObservedReplica = {
  status: TaskStatus
  /** It may get connections, or has done its work. */
  isReady: boolean
  /** Its container has run since this agent started. */
  hasRun: boolean
  /** Why it does not get on by itself. */
  trouble?: string
  container?: ContainerInspect
}

/** What one look at the engine came to. */
export type ObservedReplicas = {
  rollout: RolloutPlan
  /** By their ids. */
  replicas: ReadonlyMap<string, ObservedReplica>
  /** Images that are on their way. */
  fetching: readonly string[]
}
