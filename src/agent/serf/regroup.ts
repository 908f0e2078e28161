import { gossipAddress } from '../../cluster/join/join-targets.ts'
import type { SerfMember } from '../../drivers/serf/client.ts'
import { canConnectTcp } from '../../lib/net.ts'
import { pause } from '../../lib/time.ts'

type RegroupOptions = {
  members(): Promise<readonly SerfMember[]>
  join(addresses: string[]): Promise<number>
  signal: AbortSignal
}

/** Members whose gossip port stays closed for this long are down, and their names should go. */
const SILENCE_MS = 5_000
const TIMEOUT_MS = 15_000
const RETRY_MS = 150
const CONNECT_TIMEOUT_MS = 500

/**
 * Joins members whose Serf restarts at the same time as this one, until all are back. Believing the
 * member list earlier would drop the names of those that are a moment late.
 */
export const regroup = async (
  addresses: readonly string[],
  { members, join, signal }: RegroupOptions,
): Promise<void> => {
  const deadline = performance.now() + TIMEOUT_MS
  let heardAt = performance.now()
  while (performance.now() < Math.min(deadline, heardAt + SILENCE_MS) && !signal.aborted) {
    const alive = (await members()).filter(({ status }) => status === 'alive').map(gossipAddress)
    const missing = addresses.filter((address) => !alive.includes(address))
    const target = missing[Math.floor(Math.random() * missing.length)]
    if (target === undefined) return
    if (await canConnectTcp(target, CONNECT_TIMEOUT_MS, signal)) {
      // It fails while that member still has the old key.
      await join([target]).catch(() => 0)
      heardAt = performance.now()
    }
    await pause(RETRY_MS, signal)
  }
}
