import type { Docker } from '../../src/drivers/docker/client.ts'
import { until } from './until.ts'

export type EngineEvents = {
  /** The time of the first `action` event of the named container since `after`. */
  next: (container: string, action: string, after: number) => Promise<number>
}

/** Subscribes to the engine's events, which gives exact times without polling. */
export const followEngine = async (docker: Docker, signal: AbortSignal): Promise<EngineEvents> => {
  const eventTimes = new Map<string, number[]>()
  const eventKey = (container: string, action: string) => `${action} ${container}`
  const stream = docker.events({ filters: { type: ['container'] }, signal })
  let streamError: unknown
  const read = async (): Promise<void> => {
    for await (const { Action, Actor, timeNano } of stream) {
      const key = eventKey(Actor.Attributes['name'] ?? Actor.ID, Action)
      eventTimes.set(key, [...(eventTimes.get(key) ?? []), timeNano / 1e6])
    }
  }
  read().catch((error: unknown) => {
    streamError = error
  })
  await stream.opened
  return {
    next: (container, action, after) =>
      until(
        `${container}: ${action}`,
        () => {
          if (streamError) throw streamError
          // The engine's timestamps are more precise than our whole milliseconds.
          return eventTimes.get(eventKey(container, action))?.find((at) => at >= after - 1)
        },
        { signal },
      ),
  }
}
