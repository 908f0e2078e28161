// Finds out which of the hosts that gossip has lost are only without their node. The router of such a
// host answers through the tunnel, and its containers go on.
import { pause } from '../../lib/time.ts'

/** A host whose node is away. `addresses` are those at which its router would answer. */
export type AbsentPeer = { id: string; addresses: readonly string[] }

type AbsentPeerWatchOptions = {
  /** Whether any of the addresses answers. */
  ping(addresses: readonly string[]): Promise<boolean>
  /** A node that answers has only lost its gossip, and gives up its replicas by itself. */
  isNodeAnswering(hostId: string): Promise<boolean>
  /** Called when `unattended` would return something else. */
  onChange(): void
  intervalMs?: number
  signal: AbortSignal
}

/** Several times within the 30 s after which a silent host is fenced. */
const INTERVAL_MS = 4_000

/** Does nothing while no host is absent. */
export const createAbsentPeerWatch = (options: AbsentPeerWatchOptions) => {
  const { ping, isNodeAnswering, onChange, intervalMs = INTERVAL_MS, signal } = options
  let absent: readonly AbsentPeer[] = []
  let unattended: readonly string[] = []
  let isWatching = false

  const isUnattended = async ({ id, addresses }: AbsentPeer): Promise<boolean> => {
    // Without a router of its own this host learns nothing, and relies on the others.
    const hasRouter = await ping(addresses).catch(() => false)
    return hasRouter && !(await isNodeAnswering(id))
  }

  const publish = (ids: readonly string[]): void => {
    if (ids.join() === unattended.join()) return
    unattended = ids
    onChange()
  }

  const watch = async (): Promise<void> => {
    isWatching = true
    while (absent.length > 0 && !signal.aborted) {
      const found = absent.map(async (peer) => ((await isUnattended(peer)) ? [peer.id] : []))
      publish((await Promise.all(found)).flat())
      await pause(intervalMs, signal)
    }
    isWatching = false
    publish([])
  }

  return {
    update: (peers: readonly AbsentPeer[]): void => {
      absent = peers
      if (!isWatching && peers.length > 0) void watch()
    },
    /** The ids of the hosts whose router answered the last probe, while their node did not. */
    unattended: (): readonly string[] => unattended,
  }
}
