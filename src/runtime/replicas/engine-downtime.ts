import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { parseEngineTime } from '../observed-container.ts'

/** A stopping engine stops its containers one after another, within about this time. */
const ENGINE_SHUTDOWN_MS = 15_000

/**
 * The time, in Unix ms, until which containers exited because the engine stopped rather than by
 * themselves. It is derived from the last exit of the host's node, and is 0 if that container has
 * never exited.
 */
export const engineDownUntil = ({ State }: Pick<ContainerInspect, 'State'>): number => {
  const finishedAt = parseEngineTime(State.FinishedAt)
  return finishedAt === 0
    ? 0
    : Math.min(parseEngineTime(State.StartedAt), finishedAt + ENGINE_SHUTDOWN_MS)
}
