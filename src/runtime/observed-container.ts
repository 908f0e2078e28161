import type {
  ContainerInspect,
  ContainerStatus,
  MountPoint,
} from '../drivers/docker/container-types.ts'
import type { IdentityVariables } from '../spec/container/variables.ts'
import { borrowedVolumes, getTaskId, LABEL } from './labels.ts'
import { type ContainerHealth, toContainerHealth } from './reconciler/health.ts'
import { findOwnedVolumes, type OwnedVolume } from './volumes/owned-volumes.ts'

/** What a child needs to know of the node it belongs to. */
export type ParentNode = {
  containerId: string
  containerName: string
  /** The human name. */
  node: string
  cluster: string
  /** `id` in the files. */
  memberId: string
  /** Whether it may be another one than when the children were started. */
  isRenamed?: boolean
  /** What children know of it by variables. */
  identity?: IdentityVariables
  /** Where the host's root is mounted, `/host`. */
  hostPrefix: string
  /** Where the Docker socket may be, as seen in the node. */
  socketPaths: readonly string[]
  /** Files and folders of the node that no child may see, such as a token's file. */
  privatePaths?: readonly string[]
  inspect: ContainerInspect
}

/** A child's container as the engine shows it; times in Unix ms, 0 for never. */
export type ObservedContainer = {
  id: string
  name: string
  child: string
  spec: string
  /** Id of its image, as the engine told it when the container was made. */
  madeOf?: string
  status: ContainerStatus
  createdAt: number
  startedAt: number
  finishedAt: number
  exitCode: number
  oom: boolean
  /** Absent: it has no health check. */
  health?: ContainerHealth
  /** Of its first process on the engine's host, while it runs. */
  pid?: number
  /** Seconds between stop signal and SIGKILL, when the child asks for its own. */
  stopTimeoutS?: number
  labels: Readonly<Record<string, string>>
  mounts: MountPoint[]
  /** Anonymous volumes of others. */
  borrowed: string[]
  /** Anonymous volumes that are the child's own, also those from an earlier container. */
  own: OwnedVolume[]
}

export const toObservedContainer = (inspect: ContainerInspect): ObservedContainer => {
  const health = toContainerHealth(inspect.State)
  const madeOf = inspect.Config.Labels[LABEL.madeOf]
  return {
    id: inspect.Id,
    name: inspect.Name.replace(/^\//, ''),
    child: getTaskId(inspect.Config.Labels) ?? '',
    spec: inspect.Config.Labels[LABEL.spec] ?? '',
    ...(madeOf !== undefined && { madeOf }),
    status: inspect.State.Status,
    createdAt: parseEngineTime(inspect.Created),
    startedAt: parseEngineTime(inspect.State.StartedAt),
    finishedAt: parseEngineTime(inspect.State.FinishedAt),
    exitCode: inspect.State.ExitCode,
    oom: inspect.State.OOMKilled,
    ...(health && { health }),
    ...(inspect.State.Pid > 0 && { pid: inspect.State.Pid }),
    ...(inspect.Config.StopTimeout !== undefined && { stopTimeoutS: inspect.Config.StopTimeout }),
    labels: inspect.Config.Labels,
    mounts: inspect.Mounts,
    borrowed: borrowedVolumes(inspect.Config.Labels),
    own: findOwnedVolumes(inspect),
  }
}

/** Unix ms of the engine's RFC 3339; its year 1 means never and becomes 0. */
export const parseEngineTime = (text: string): number => Math.max(0, Date.parse(text) || 0)

export const isUp = (container: Pick<ObservedContainer, 'status'>): boolean =>
  container.status === 'running' || container.status === 'restarting'
