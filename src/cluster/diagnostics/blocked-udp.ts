import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'

/** Serf logs the problem at each probe, so it is resolved after this long without a log line. */
const MIN_QUIET_MS = 20_000
/** Serf probes one member per second. This allows for two rounds on a busy machine. */
const QUIET_MS_PER_MEMBER = 3_000
/** Fewer failed probes are ignored, because a busy machine sometimes answers too late. */
const MIN_FAILURES = 3
/** Without a third member to repeat the probe, each lost packet is logged. Only a run means a block. */
const PAIR = { minFailures: 8, maxGapMs: 3_000 }
const MAX_TRACKED_MEMBERS = 64

type BlockedUdpOptions = {
  members(): readonly Member[]
  /** Called with undefined when the problem with the member `id` is resolved. */
  onProblem(id: string, problem: string | undefined): void
  /** For tests. */
  quietMs?: number
}

/**
 * Reports members for which Serf falls back to TCP because UDP is blocked in either direction. The
 * cluster still works, but events and failures spread more slowly.
 */
export const createBlockedUdpDetector = ({ members, onProblem, quietMs }: BlockedUdpOptions) => {
  const tracked = new Map<
    string,
    { failures: number; isReported: boolean; timer: NodeJS.Timeout }
  >()
  return {
    onSerfLine: (line: SerfLogLine): void => {
      if (line.type !== 'udp-blocked') return
      const { id } = line
      const allMembers = members()
      const member = allMembers.find((candidate) => candidate.id === id)
      const previous = tracked.get(id)
      if (!member || (!previous && tracked.size >= MAX_TRACKED_MEMBERS)) return
      const failures = (previous?.failures ?? 0) + 1
      const isPair = allMembers.filter(({ status }) => status === 'alive').length === 2
      const isReported =
        previous?.isReported || failures >= (isPair ? PAIR.minFailures : MIN_FAILURES)
      const gapMs = isPair && !isReported ? PAIR.maxGapMs : quietPeriodMs(allMembers)
      clearTimeout(previous?.timer)
      const resolve = () => {
        tracked.delete(id)
        if (isReported) onProblem(id, undefined)
      }
      tracked.set(id, {
        failures,
        isReported,
        timer: setTimeout(resolve, quietMs ?? gapMs).unref(),
      })
      if (isReported && !previous?.isReported) onProblem(id, describeBlockedUdp(member))
    },
  }
}

const quietPeriodMs = (members: readonly Member[]): number =>
  Math.max(
    MIN_QUIET_MS,
    members.filter(({ status }) => status === 'alive').length * QUIET_MS_PER_MEMBER,
  )

const describeBlockedUdp = ({ name, addr, port }: Member): string =>
  `UDP is blocked between this node and ${name} (${joinHostPort(addr, port)}): gossip uses TCP instead and is slower; open UDP port ${port} in both directions`
