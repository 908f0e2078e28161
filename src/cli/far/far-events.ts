import type { EventRecord } from '../../events/types.ts'
import type { RemoteNode } from './far-node.ts'

const WAIT_MS = 60_000

type Answer = { index: string; events: EventRecord[] }

/** The history of another node and, with `follow`, what comes, in lots. Throws CliError. */
export async function* readRemoteEvents(
  far: RemoteNode,
  { follow, signal }: { follow: boolean; signal: AbortSignal },
): AsyncGenerator<EventRecord[], void, undefined> {
  let answer = await far.json<Answer>('/events')
  yield answer.events
  while (follow && !signal.aborted) {
    const path = `/events?watch=${answer.index}&wait=${WAIT_MS}ms`
    answer = await far.json<Answer>(path, { waitMs: WAIT_MS })
    if (answer.events.length > 0) yield answer.events
  }
}
