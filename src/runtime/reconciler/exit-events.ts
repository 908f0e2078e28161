import type { DockerEvent } from '../../drivers/docker/api/events.ts'
import { getTaskId } from '../labels.ts'

/** How a container's last run ended. It is all that remains if it is removed right afterwards. */
export type ExitEvent = {
  containerId: string
  /** `finishedAt` is in Unix ms. */
  exit?: { exitCode: number; finishedAt: number }
  /** By `docker stop`. */
  wasStopped?: boolean
}

/** Keeps the last exit of each task, by task id. `die` and `stop` arrive in either order. */
export const recordExitEvent = (
  exits: Map<string, ExitEvent>,
  { Action, Actor: { ID, Attributes }, timeNano }: Omit<DockerEvent, 'Type' | 'time'>,
  isCausedByUs: (containerId: string) => boolean,
): void => {
  const taskId = getTaskId(Attributes)
  if (taskId === undefined) return
  const last = exits.get(taskId)
  const known = last?.containerId === ID ? last : { containerId: ID }
  // Podman has its own name for the attribute.
  const exitCode = Number(Attributes['exitCode'] ?? Attributes['containerExitCode'])
  if (Action === 'start') exits.delete(taskId)
  else if (isCausedByUs(ID)) return
  else if (Action === 'stop') exits.set(taskId, { ...known, wasStopped: true })
  else if (Action === 'die' && Number.isInteger(exitCode)) {
    exits.set(taskId, { ...known, exit: { exitCode, finishedAt: Math.round(timeNano / 1e6) } })
  }
}
