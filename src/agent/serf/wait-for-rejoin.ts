import type { SerfConnection, SerfMember } from '../../drivers/serf/client.ts'
import { pollUntil } from '../../lib/time.ts'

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
  const { othersAlive, joinNow, signal } = options
  if (othersAlive() === 0) return
  const hasRejoined = async (): Promise<boolean> => {
    joinNow()
    return hasOtherMembers(await serf.members())
  }
  await pollUntil(hasRejoined, { timeoutMs: REJOIN_TIMEOUT_MS, intervalMs: RETRY_MS, signal })
}
