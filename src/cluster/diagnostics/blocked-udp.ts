import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'

/** Serf logs the problem at each probe, so it is over when nothing was logged for this long. */
const OVER_MS = 20_000
/** Serf probes one member a second in turn; this allows for two rounds and a busy machine. */
const OVER_MS_EACH = 3_000
/** Fewer failed probes are no problem: a busy machine sometimes answers too late. */
const TIMES = 3
const MOST = 64

export type BlockedUdpOptions = {
  members(): readonly Member[]
  /** The problem with the member `id`; undefined when it is over. */
  onProblem(id: string, problem: string | undefined): void
  /** For tests. */
  overMs?: number
}

/**
 * Reports members to which Serf falls back to TCP, because UDP is blocked in one of the two directions.
 * The cluster works like that, but events and failures spread more slowly.
 */
export const createBlockedUdpDetector = ({ members, onProblem, overMs }: BlockedUdpOptions) => {
  const known = new Map<string, { times: number; over: NodeJS.Timeout }>()
  return {
    /** A line of Serf's log. */
    line: (line: SerfLogLine): void => {
      if (line.type !== 'udp-blocked') return
      const { id } = line
      const all = members()
      const member = all.find((one) => one.id === id)
      const before = known.get(id)
      if (!member || (!before && known.size >= MOST)) return
      const times = (before?.times ?? 0) + 1
      clearTimeout(before?.over)
      const end = () => {
        known.delete(id)
        if (times >= TIMES) onProblem(id, undefined)
      }
      known.set(id, { times, over: setTimeout(end, overMs ?? overAfter(all)).unref() })
      if (times === TIMES) onProblem(id, messageOf(member))
    },
  }
}

const overAfter = (members: readonly Member[]): number =>
  Math.max(OVER_MS, members.filter(({ status }) => status === 'alive').length * OVER_MS_EACH)

const messageOf = ({ name, addr, port }: Member): string =>
  `UDP is blocked between this node and ${name} (${joinHostPort(addr, port)}): gossip uses TCP instead and is slower; open UDP port ${port} in both directions`
