import type { ContainerInspect } from '../../drivers/docker/container-types.ts'
import { parseEngineTime } from '../observed-container.ts'

/** An engine that stops ends all containers, one a little after the other. */
const TOGETHER_MS = 15_000

/**
 * Until when, in Unix ms, containers ended because the engine stopped, and not by themselves: when the host's
 * node did, the last time that it was started again. 0: its container is new.
 */
export const engineDownUntil = ({ State }: Pick<ContainerInspect, 'State'>): number => {
  const finishedAt = parseEngineTime(State.FinishedAt)
  return finishedAt === 0 ? 0 : Math.min(parseEngineTime(State.StartedAt), finishedAt + TOGETHER_MS)
}
