import type { SerfConnection, SerfMember } from '../../drivers/serf/client.ts'
import { pause } from '../../lib/time.ts'

/** How long a restarted Serf may take to rejoin before its short member list is believed. */
const REJOIN_TIMEOUT_MS = 5_000
const RETRY_MS = 100

export const hasOtherMembers = (members: readonly SerfMember[]): boolean =>
  members.filter(({ status }) => status === 'alive').length > 1

/** Waits until a restarted Serf knows other members again, so that names do not briefly disappear. */
export const waitForRejoin = async (
  serf: Pick<SerfConnection, 'members'>,
  options: { othersAlive(): number; joinNow(): void; signal: AbortSignal },
): Promise<void> => {
  const knownBefore = options.othersAlive()
  if (knownBefore === 0) return
  const deadline = performance.now() + REJOIN_TIMEOUT_MS
  while (performance.now() < deadline && !options.signal.aborted) {
    options.joinNow()
    if (hasOtherMembers(await serf.members())) return
    await pause(RETRY_MS, options.signal)
  }
}
