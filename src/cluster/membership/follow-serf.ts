import type { SerfEvent, SerfMember } from '../../drivers/serf/client.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createWaker } from '../../lib/async.ts'
import { createChangedMembers } from './changed-members.ts'

/** The part of Serf's client that `follow` uses. */
export type FollowedSerf = {
  members(): Promise<readonly SerfMember[]>
  /** Only the members of these names; unknown names are left out. */
  membersNamed(names: readonly string[]): Promise<readonly SerfMember[]>
  /** Serf's events; ends or throws with the connection. */
  events(signal: AbortSignal): AsyncIterable<SerfEvent>
  /** Serf's log lines; ends or throws with the connection. */
  logLines(signal: AbortSignal): AsyncIterable<SerfLogLine>
}

/** A user event or a query that this node has to handle. */
export type SerfMessage = Extract<SerfEvent, { type: 'user' | 'query' }>

export type FollowSerfOptions = {
  serf: FollowedSerf
  /** The whole list. */
  apply(members: readonly SerfMember[]): void
  /** The members that Serf lists under these names now. */
  update(names: readonly string[], members: readonly SerfMember[]): void
  onMessage(message: SerfMessage): void
  /** Every line of Serf's log. */
  onLogLine?(line: SerfLogLine): void
  /** The list of members is read only after this; events are read at once. */
  prepared?: Promise<void>
  signal: AbortSignal
  pollMs?: number
}

/** A long list is read less often, so that it takes one percent of the time, but at least this often. */
const SELDOM_MS = 10_000

/**
 * Keeps the catalog as Serf lists its members, until the signal aborts; throws when the connection to
 * Serf ends.
 *
 * The whole list is read every few seconds. In between, the streams report which members have changed,
 * and only those are read, so that a change costs the same in a large cluster as in a small one. Serf
 * delays member events by 1 to 3 s and drops them for a slow reader; its log has them at once.
 */
export const followSerf = async (options: FollowSerfOptions): Promise<void> => {
  const { serf, apply, update, onMessage, pollMs = 3_000 } = options
  const ended = new AbortController()
  const signal = AbortSignal.any([options.signal, ended.signal])
  const wake = createWaker()
  const hints = createChangedMembers()

  const readEvents = async (): Promise<void> => {
    for await (const event of serf.events(signal)) {
      if (event.type === 'user' || event.type === 'query') onMessage(event)
      else {
        hints.members(event.members)
        wake.now()
      }
    }
  }
  const readLog = async (): Promise<void> => {
    for await (const line of serf.logLines(signal)) {
      options.onLogLine?.(line)
      if (hints.line(line)) wake.now()
    }
  }
  const list = async (): Promise<void> => {
    await options.prepared
    let due = 0
    while (!signal.aborted) {
      const names = hints.take()
      const start = performance.now()
      if (names === undefined || start >= due) {
        apply(await serf.members())
        const now = performance.now()
        due = now + Math.max(pollMs, Math.min(100 * (now - start), SELDOM_MS))
      } else if (names.length > 0) {
        update(names, await serf.membersNamed(names))
      }
      await wake.next(Math.max(0, due - performance.now()), signal)
    }
  }
  try {
    await Promise.race([readEvents(), readLog(), list()])
  } finally {
    ended.abort()
  }
}
