import * as v from 'valibot'
import { DockerError } from '../errors.ts'
import type { EngineConnection } from '../transport/connection.ts'
import { endOnAbort } from '../transport/end-on-abort.ts'
import { jsonLines } from '../transport/json-lines.ts'
import {
  engineDocument,
  engineObject,
  MapOrEmptySchema,
  parseResponse,
} from '../transport/parse-response.ts'
import { encodeFilters } from '../transport/path.ts'

export type DockerEvent = {
  /** `container`, `image`, `network`, `volume`, `daemon`, ... */
  Type: string
  /** `start`, `die`, `destroy`, `health_status: healthy`, ... */
  Action: string
  Actor: { ID: string; Attributes: Record<string, string> }
  /** Unix seconds and nanoseconds. */
  time: number
  timeNano: number
}

const DockerEventSchema = engineDocument<DockerEvent>({
  Type: v.string(),
  Action: v.string(),
  Actor: engineObject({ ID: v.string(), Attributes: MapOrEmptySchema }),
  timeNano: v.number(),
})

export type DockerEventsOptions = {
  /** `{ type: ['container'], label: ['k=v'], event: ['die'], container: [...] }` */
  filters?: Record<string, string[]>
  /** Unix seconds, fractions allowed. Replays events from then on; the engine keeps the last 256. */
  since?: number
  /** Unix seconds. The stream ends when the engine's clock has reached them. */
  until?: number
  signal: AbortSignal
}

export type DockerEvents = AsyncIterable<DockerEvent> & {
  /** Settles when the subscription is active. A list taken after that misses nothing. */
  opened: Promise<void>
}

export type EventApi = {
  /**
   * Subscribes immediately, and can be iterated once. Ends on abort. Throws DockerError if the
   * stream breaks or the engine ends it without `until`.
   */
  events(options: DockerEventsOptions): DockerEvents
}

export const createEventApi = ({ open }: EngineConnection): EventApi => ({
  events({ filters = {}, since, until, signal }) {
    const operation = "follow the engine's events"
    const query = {
      filters: encodeFilters(withPodmanAliases(filters)),
      since: since?.toFixed(9),
      until: until?.toFixed(9),
    }
    const opening = open({ operation, path: '/events', query, isLongLived: true, signal })
    const opened = opening.then(() => {})
    opened.catch(() => {
      // A caller that ignores `opened` gets the same error from the loop.
    })
    const follow = async function* (): AsyncGenerator<DockerEvent, void, undefined> {
      const { bytes } = await opening
      for await (const line of jsonLines(bytes, operation))
        yield parseResponse(operation, DockerEventSchema, line)
      if (until === undefined)
        throw new DockerError('closed', `${operation}: the engine ended the stream`)
    }
    return Object.assign(endOnAbort(follow(), signal), { opened })
  },
})

/** Podman 4 reports the event as `die`, but its filter expects `died`. */
const withPodmanAliases = (filters: Record<string, string[]>): Record<string, string[]> => {
  const { event } = filters
  return event?.includes('die') ? { ...filters, event: [...event, 'died'] } : filters
}
