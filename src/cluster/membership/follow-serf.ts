import type { SerfEvent, SerfMember } from '../../drivers/serf/client.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createWaker } from '../../lib/async.ts'
import { createChangedMembers } from './changed-members.ts'

/** The part of the Serf client that `followSerf` uses. */
export type FollowedSerf = {
  members(): Promise<readonly SerfMember[]>
  /** Lists only the members with these names. Unknown names are omitted. */
  membersNamed(names: readonly string[]): Promise<readonly SerfMember[]>
  /** Ends or throws when the connection ends. */
  events(signal: AbortSignal): AsyncIterable<SerfEvent>
  /** Ends or throws when the connection ends. */
  logLines(signal: AbortSignal): AsyncIterable<SerfLogLine>
}

/** A user event or a query that this node has to handle. */
export type SerfUserMessage = Extract<SerfEvent, { type: 'user' | 'query' }>

type FollowSerfOptions = {
  serf: FollowedSerf
  /** Receives the full member list. */
  apply(members: readonly SerfMember[]): void
  /** Receives the members that Serf now lists under these names. */
  update(names: readonly string[], members: readonly SerfMember[]): void
  onMessage(message: SerfUserMessage): void
  onLogLine?(line: SerfLogLine): void
  /** The member list is not read before this resolves. Events are read at once. */
  prepared?: Promise<void>
  signal: AbortSignal
  pollMs?: number
}

/** A long list is polled less often, to use at most 1% of the time, but at least this often. */
const MAX_POLL_MS = 10_000

/**
 * Keeps the catalog in sync with Serf's member list until the signal aborts. Throws when the
 * connection to Serf ends.
 *
 * The full list is read every few seconds. In between, the streams report which members have changed,
 * and only those are read, so that a change costs the same in a large cluster as in a small one. Serf
 * delays member events by 1 to 3 s and drops them for a slow reader; its log has them at once.
 */
export const followSerf = async (options: FollowSerfOptions): Promise<void> => {
  const { serf, apply, update, onMessage, pollMs = 3_000 } = options
  const ended = new AbortController()
  const signal = AbortSignal.any([options.signal, ended.signal])
  const wake = createWaker()
  const changed = createChangedMembers()

  const readEvents = async (): Promise<void> => {
    for await (const event of serf.events(signal)) {
      if (event.type === 'user' || event.type === 'query') onMessage(event)
      else {
        changed.members(event.members)
        wake.now()
      }
    }
  }
  const readLog = async (): Promise<void> => {
    for await (const line of serf.logLines(signal)) {
      options.onLogLine?.(line)
      if (changed.line(line)) wake.now()
    }
  }
  const readMembers = async (): Promise<void> => {
    await options.prepared
    let fullListDueAt = 0
    while (!signal.aborted) {
      const names = changed.take()
      const start = performance.now()
      if (names === undefined || start >= fullListDueAt) {
        apply(await serf.members())
        const now = performance.now()
        fullListDueAt = now + Math.max(pollMs, Math.min(100 * (now - start), MAX_POLL_MS))
      } else if (names.length > 0) {
        update(names, await serf.membersNamed(names))
      }
      await wake.next(Math.max(0, fullListDueAt - performance.now()), signal)
    }
  }
  try {
    await Promise.race([readEvents(), readLog(), readMembers()])
  } finally {
    ended.abort()
  }
}
