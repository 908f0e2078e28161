import type { SerfEvent, SerfMember } from '../../drivers/serf/client.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createWaker } from '../../lib/async.ts'
import { alignedDelayMs, TICK_MS } from '../../lib/time.ts'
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

/** A list is read in full at every poll up to this length, and a longer one less often. */
const MEMBERS_PER_POLL = 64
const NO_MEMBER = '-'
const TIMER_TOLERANCE_MS = 5

/**
 * Keeps the catalog in sync with Serf's member list until the signal aborts. Throws when the
 * connection to Serf ends.
 *
 * The full list is read every few seconds. In between, the streams report which members have changed,
 * and only those are read, so that a change costs the same in a large cluster as in a small one. Serf
 * delays member events by 1 to 3 s and drops them for a slow reader; its log has them at once.
 */
export const followSerf = async (options: FollowSerfOptions): Promise<void> => {
  const { serf, apply, update, onMessage, pollMs = TICK_MS } = options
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
    let pollAt = 0
    let pollsUntilFullList = 0
    while (!signal.aborted) {
      const names = changed.take()
      const isPoll = performance.now() >= pollAt - TIMER_TOLERANCE_MS
      if (names === undefined || (isPoll && --pollsUntilFullList <= 0)) {
        const members = await serf.members()
        apply(members)
        pollsUntilFullList = Math.ceil(members.length / MEMBERS_PER_POLL)
      } else if (names.length > 0 || isPoll) {
        // Without a name, this only finds out whether Serf hangs.
        update(names, await serf.membersNamed(names.length > 0 ? names : [NO_MEMBER]))
      }
      if (isPoll) pollAt = performance.now() + alignedDelayMs(pollMs)
      await wake.next(Math.max(0, pollAt - performance.now()), signal)
    }
  }
  try {
    await Promise.race([readEvents(), readLog(), readMembers()])
  } finally {
    ended.abort()
  }
}
