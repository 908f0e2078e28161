// Hides from the reconciler that this host pauses containers for a copy. It would withdraw them, and the
// engine also reports a container as unhealthy from its pause until a health check succeeds.
import type { ContainerInspect, ContainerState } from '../../../drivers/docker/container-types.ts'
import { readHealthCheck } from '../../health/health-check.ts'

export type OwnPauses = ReturnType<typeof createOwnPauses>

export const createOwnPauses = () => {
  /** `endedAt` is on the clock of `performance.now()`. */
  const pauses = new Map<string, { before: ContainerState; endedAt: number }>()

  const hideOne = (inspect: ContainerInspect, readAt: number): ContainerInspect => {
    const { before, endedAt = 0 } = pauses.get(inspect.Id) ?? {}
    const { State } = inspect
    if (before?.StartedAt !== State.StartedAt || !State.Running) return inspect
    if (readAt <= endedAt) return { ...inspect, State: before }
    const retries = readHealthCheck(inspect.Config)?.retries ?? 0
    const isDueToPause =
      State.Health?.Status === 'unhealthy' && State.Health.FailingStreak < retries
    return isDueToPause && !State.Paused ? { ...inspect, State: before } : inspect
  }

  return {
    /** Returns the function to call after the unpause. */
    begin: (inspect: ContainerInspect): (() => void) => {
      const entry = {
        before: hideOne(inspect, performance.now()).State,
        endedAt: Number.POSITIVE_INFINITY,
      }
      pauses.set(inspect.Id, entry)
      return () => {
        entry.endedAt = performance.now()
      }
    },
    hideIn: async (read: () => Promise<ContainerInspect[]>): Promise<ContainerInspect[]> => {
      const readAt = performance.now()
      const inspects = await read()
      for (const [id, { endedAt }] of pauses) {
        if (endedAt < readAt && !inspects.some(({ Id }) => Id === id)) pauses.delete(id)
      }
      return inspects.map((inspect) => hideOne(inspect, readAt))
    },
  }
}
