import { constants } from 'node:os'
import type {
  ContainerInspect,
  ContainerState,
  ContainerStatus,
  MountPoint,
} from '../drivers/docker/container-types.ts'
import type { HealthStatus } from '../spec/task/status.ts'
import { borrowedVolumes, getTaskId, LABEL } from './labels.ts'
import { findOwnedVolumes, type OwnedVolume } from './volumes/owned-volumes.ts'

/** A task's container as the engine reports it. Times are in Unix ms; 0 means never. */
export type ObservedContainer = {
  id: string
  name: string
  /** Empty for a container that is neither a child nor a replica. */
  taskId: string
  specHash: string
  /** The id of its image when the container was created. */
  imageId?: string
  status: ContainerStatus
  createdAt: number
  startedAt: number
  finishedAt: number
  exitCode: number
  oom: boolean
  /** Absent if the container has no health check. */
  health?: ContainerHealth
  /** The host PID of its main process, while it is running. */
  pid?: number
  /** Seconds between the stop signal and SIGKILL, if the container sets its own. */
  stopTimeoutS?: number
  labels: Readonly<Record<string, string>>
  mounts: MountPoint[]
  /** Anonymous volumes that belong to its node or to a sibling. */
  borrowedVolumes: string[]
  /** Its own anonymous volumes, including those inherited from an earlier container. */
  ownedVolumes: OwnedVolume[]
  /** Set by the task's source: it must be replaced even if it has the desired spec. */
  isStale?: boolean
  /** Set by the task's source: it must be removed before its task can have another container. */
  isEvicted?: boolean
  /** Set by the task's source: its stop waits neither for clients nor for containers that join it. */
  isUrgent?: boolean
}

type ContainerHealth = {
  status: HealthStatus
  /** When the last check finished; 0 if none has. */
  checkedAt: number
  /** The output of the last check. */
  output: string
}

const MAX_HEALTH_OUTPUT = 500

export const toObservedContainer = (inspect: ContainerInspect): ObservedContainer => {
  const { State, Config } = inspect
  const health = toContainerHealth(State)
  const imageId = Config.Labels[LABEL.madeOf]
  return {
    id: inspect.Id,
    name: inspect.Name.replace(/^\//, ''),
    taskId: getTaskId(Config.Labels) ?? '',
    specHash: Config.Labels[LABEL.spec] ?? '',
    ...(imageId !== undefined && { imageId }),
    status: State.Status,
    createdAt: parseEngineTime(inspect.Created),
    startedAt: parseEngineTime(State.StartedAt),
    finishedAt: parseEngineTime(State.FinishedAt),
    exitCode: State.ExitCode,
    oom: State.OOMKilled,
    ...(health && { health }),
    ...(State.Pid > 0 && { pid: State.Pid }),
    ...(Config.StopTimeout !== undefined && { stopTimeoutS: Config.StopTimeout }),
    labels: Config.Labels,
    mounts: inspect.Mounts,
    borrowedVolumes: borrowedVolumes(Config.Labels),
    ownedVolumes: findOwnedVolumes(inspect),
  }
}

const toContainerHealth = ({ Health }: ContainerState): ContainerHealth | undefined => {
  if (!Health?.Status || Health.Status === 'none') return undefined
  const lastCheck = Health.Log?.at(-1)
  return {
    status: Health.Status,
    checkedAt: parseEngineTime(lastCheck?.End ?? ''),
    output: (lastCheck?.Output ?? '').trim().slice(0, MAX_HEALTH_OUTPUT),
  }
}

/**
 * Converts the engine's RFC 3339 time to Unix ms. The engine writes year 1 for never, which becomes
 * 0.
 */
export const parseEngineTime = (text: string): number => Math.max(0, Date.parse(text) || 0)

export const isUp = ({ status }: Pick<ObservedContainer, 'status'>): boolean =>
  status === 'running' || status === 'restarting'

/** Distinguishes one run of a container from the next. */
export const runKey = ({ id, startedAt }: Pick<ObservedContainer, 'id' | 'startedAt'>): string =>
  `${id} ${startedAt}`

/** Why a container exited, for people: `exited with code 1`. */
export const exitReason = ({
  exitCode,
  oom,
}: Pick<ObservedContainer, 'exitCode' | 'oom'>): string => {
  if (oom) return `ran out of memory (code ${exitCode})`
  const signal = signalName(exitCode - 128)
  return signal ? `killed by ${signal} (code ${exitCode})` : `exited with code ${exitCode}`
}

const signalName = (number: number): string | undefined =>
  Object.entries(constants.signals).find(([, value]) => value === number)?.[0]

/** When the latest run began, in Unix ms. The engine may date the exit of a very short run before its start. */
export const runStartOf = ({ State }: Pick<ContainerInspect, 'State'>): number =>
  parseEngineTime(State.Running ? State.StartedAt : State.FinishedAt)

export const SIGKILL_EXIT_CODE = 137
