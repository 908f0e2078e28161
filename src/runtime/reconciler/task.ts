// A Task is one container that the reconciler keeps running: a child of a node or a replica of a
// service. It holds everything that the reconciler needs, so the reconciler never asks which it is.

import type { FileToWrite } from '../../drivers/docker/api/archive.ts'
import type { ContainerCreate, ContainerInspect } from '../../drivers/docker/container-types.ts'
import type { EndpointOptions } from '../../drivers/docker/endpoint-settings.ts'
import type { InitHook } from '../../spec/service/hooks.ts'
import type { HostFault } from '../../spec/task/host-fault.ts'
import type { FinalState } from '../../spec/task/status.ts'
import type {
  ChildDependency,
  ChildSettings,
  RestartPolicy,
  UnhealthyRestarts,
} from '../../spec/types.ts'
import type { RequiredVolume } from '../volumes/required-volumes.ts'

export type Task = {
  /** The value of its containers' label: a child's name, or a replica's id. */
  id: string
  /** The name in its status and in the log. */
  name: string
  /** The container name to show while it has no container. */
  containerName: string
  image: string
  /**
   * The id that `image` resolves to now. Absent: a change of image does not replace the container.
   */
  imageId?: string | undefined
  pull: ChildSettings['pull']
  /** Absent: no container is created, and an existing one is not replaced. */
  desired?: DesiredContainer | undefined
  /** No container is created without these. */
  requiredVolumes?: readonly RequiredVolume[] | undefined
  dependencies: readonly TaskDependency[]
  restart: RestartPolicy
  /**
   * Overrides `restart` while the task has no running container.
   * - A final state: no container is created or started.
   * - `created`: a new container is created, but not started.
   * - `running`: its container is started even if it has exited for good.
   */
  desiredState?: FinalState | 'created' | 'running' | undefined
  restartUnhealthy: UnhealthyRestarts
  /** It runs in the node's network namespace, which it loses when the node restarts. */
  sharesNodeNetwork: boolean
  /**
   * The ids of the containers whose namespaces it must join, as in the label of `desired`. Empty
   * while one of them does not exist yet.
   */
  joins?: readonly string[] | undefined
  /** A manual stop outlasts a restart of the node, whatever the restart policy. */
  persistsManualStop: boolean
  /** Until it is healthy, the output of its health check says how far it is. */
  reportsProgress?: true
  /** Files to copy in before each start, by path from the root. If this rejects, the start fails. */
  renderedFiles?: () => Promise<readonly FileToWrite[]>
  /** Resolves when other containers have given up the host ports that the container `id` needs. */
  waitForPorts?: ((id: string, signal: AbortSignal) => Promise<void>) | undefined
  /** Containers that run to completion before it starts. Its other hooks are in its labels. */
  preStart?: { hooks: readonly InitHook[]; role: SharedHookRole } | undefined
  /** The content of the container's /me.json. Absent: it gets no such file. */
  meDocument?: (container: ContainerInspect) => object
}

/**
 * What a task does about the `pre_start` hooks that run once for several tasks: it runs them, waits
 * for another task to run them, or skips them because they have run.
 */
export type SharedHookRole = 'run' | 'wait' | 'skip'

export type DesiredContainer = {
  name: string
  body: ContainerCreate
  /** Changes if and only if the container must be recreated. */
  specHash: string
  warnings: string[]
  /** Its configs and secrets, by path from the root. They are read again before each start. */
  files?: () => Promise<readonly FileToWrite[]>
  /** Additional networks to connect it to before it starts. */
  networks?: readonly NetworkConnection[]
}

/** A network's name, with a container's settings on it. */
export type NetworkConnection = EndpointOptions & { name: string }

export type TaskDependency = DependencyTarget & {
  /**
   * - `first-start`: blocks the task until it has run once under this agent.
   * - `every-start`: blocks every create and start.
   * - `start`: blocks every start, but lets the container be created.
   * - `create`: is the reason why `desired` is absent. An existing container may still start.
   */
  blocks: 'first-start' | 'every-start' | 'start' | 'create'
}

type DependencyTarget =
  /** Another task must meet the condition. */
  | { type: 'task'; taskId: string; condition: ChildDependency['condition'] }
  /** Earlier tasks in the list start first, unless they cannot start now. */
  | { type: 'start-order' }
  /**
   * Something that only the task's source can judge. It is listed for as long as it is unmet.
   * `failure`: why it will not be met without help.
   */
  | { type: 'external'; description: string; failure?: string; hostFault?: HostFault }

/** The node on whose behalf tasks run. */
export type TaskOwner = {
  containerId: string
  /** The scope in which the tasks' anonymous volumes are left and found; see `nodeVolumeScope`. */
  volumeScope: string
}
