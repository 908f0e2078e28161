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
  /** Called when `unattended` or `silent` would return something else. */
  onChange(): void
  intervalMs?: number
  signal: AbortSignal
}

type Finding = { id: string; isUnattended: boolean; isSilent: boolean }

/** Several times within the 30 s after which a silent host is fenced. */
const INTERVAL_MS = 4_000

/** Does nothing while no host is absent. */
export const createAbsentPeerWatch = (options: AbsentPeerWatchOptions) => {
  const { ping, isNodeAnswering, onChange, intervalMs = INTERVAL_MS, signal } = options
  let absent: readonly AbsentPeer[] = []
  let unattended: readonly string[] = []
  let silent: readonly string[] = []
  let isWatching = false

  const examine = async ({ id, addresses }: AbsentPeer): Promise<Finding> => {
    // Without a router of its own this host learns nothing, and relies on the others.
    const hasRouter = await ping(addresses).catch(() => undefined)
    const isUnattended = hasRouter === true && !(await isNodeAnswering(id))
    return { id, isUnattended, isSilent: hasRouter === false }
  }

  const publish = (findings: readonly Finding[]): void => {
    const before = `${unattended} ${silent}`
    unattended = findings.flatMap(({ id, isUnattended }) => (isUnattended ? id : []))
    silent = findings.flatMap(({ id, isSilent }) => (isSilent ? id : []))
    if (`${unattended} ${silent}` !== before) onChange()
  }

  const watch = async (): Promise<void> => {
    isWatching = true
    while (absent.length > 0 && !signal.aborted) {
      publish(await Promise.all(absent.map(examine)))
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
    /** The ids of the hosts whose router did not answer it. */
    silent: (): readonly string[] => silent,
  }
}
