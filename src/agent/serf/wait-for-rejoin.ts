import type { SerfConnection, SerfMember } from '../../drivers/serf/client.ts'
import { pause } from '../../lib/time.ts'

/** How long a restarted serf has to find its cluster before its short list of members is taken as true. */
const FIND_AGAIN_MS = 5_000
const RETRY_MS = 100

export const hasOtherMembers = (members: readonly SerfMember[]): boolean =>
  members.filter(({ status }) => status === 'alive').length > 1

/** Waits until a restarted serf knows others again; otherwise all names would disappear for a while. */
export const waitForRejoin = async (
  serf: Pick<SerfConnection, 'members'>,
  options: { othersAlive(): number; joinNow(): void; signal: AbortSignal },
): Promise<void> => {
  const before = options.othersAlive()
  if (before === 0) return
  const until = performance.now() + FIND_AGAIN_MS
  while (performance.now() < until && !options.signal.aborted) {
    options.joinNow()
    if (hasOtherMembers(await serf.members())) return
    await pause(RETRY_MS, options.signal)
  }
}
