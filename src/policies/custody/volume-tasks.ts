// Runs background work on volumes, one task for each volume at a time.

import { toAdvice } from '../../lib/errors.ts'
import type { Advice } from '../../lib/steps.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { CustodyOptions } from './custody-context.ts'
import { type Obstacle, toConflict } from './refusals.ts'

export type VolumeTask<Result = unknown> = {
  key: string
  volumes: readonly string[]
  run(signal: AbortSignal): Promise<Result>
  /** A reason aborts it. */
  findObstacle?(view: ClusterView): Obstacle | undefined
}

const FIRST_RETRY_MS = 5_000
const MAX_RETRY_MS = 300_000

export const createVolumeTasks = ({ now, wake, signal }: CustodyOptions) => {
  const active = new Map<VolumeTask, { controller: AbortController; ended: Promise<unknown> }>()
  const retries = new Map<string, { at: number; delayMs: number }>()
  const listRivals = (volumes: readonly string[]) =>
    [...active].filter(([task]) => task.volumes.some((name) => volumes.includes(name)))

  /** Runs the task after those that use its volumes. */
  const enqueue = <Result>(task: VolumeTask<Result>): Promise<Result> => {
    const controller = new AbortController()
    const stop = AbortSignal.any([signal, controller.signal])
    const result = Promise.all(listRivals(task.volumes).map(([, { ended }]) => ended))
      .then(() => task.run(stop))
      .catch((error: unknown) => Promise.reject(stop.aborted ? stop.reason : error))
    const ended = Promise.allSettled([result]).then(() => {
      active.delete(task)
      wake()
    })
    active.set(task, { controller, ended })
    return result
  }

  return {
    enqueue,
    isActive: (key: string): boolean => [...active.keys()].some((task) => task.key === key),
    isBusy: (volume: string): boolean => listRivals([volume]).length > 0,
    /** Starts it if its volumes are free and it has not just failed. Returns when to ask again. */
    offer: (task: VolumeTask, onError: (reason: Advice) => void): number => {
      const retry = retries.get(task.key)
      if (retry && now() < retry.at) return retry.at
      if (listRivals(task.volumes).length > 0) return Number.POSITIVE_INFINITY
      enqueue(task).then(
        () => retries.delete(task.key),
        (error: unknown) => {
          const delayMs = retry ? Math.min(MAX_RETRY_MS, 2 * retry.delayMs) : FIRST_RETRY_MS
          retries.set(task.key, { at: now() + delayMs, delayMs })
          if (!signal.aborted) onError(toAdvice(error))
        },
      )
      return Number.POSITIVE_INFINITY
    },
    abortObstructed: (view: ClusterView): void => {
      for (const [task, { controller }] of active) {
        const obstacle = task.findObstacle?.(view)
        if (obstacle) controller.abort(toConflict(obstacle))
      }
    },
  }
}
