import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'
import type { BlameOverload } from './overload-advice.ts'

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
  blameOverload: BlameOverload
  /** For tests. */
  quietMs?: number
}

/**
 * Reports members for which Serf falls back to TCP because UDP is blocked in either direction. The
 * cluster still works, but events and failures spread more slowly.
 */
export const createBlockedUdpDetector = (options: BlockedUdpOptions) => {
  const { members, onProblem, blameOverload, quietMs } = options
  const tracked = new Map<
    string,
    { failures: number; isReported: boolean; timer: NodeJS.Timeout }
  >()
  const reported = new Map<string, string>()

  /** At each failure, because the advice changes when an overload ends. */
  const report = async (member: Member): Promise<void> => {
    const problem = describeBlockedUdp(member, await blameOverload([member.id]))
    if (!tracked.has(member.id) || reported.get(member.id) === problem) return
    reported.set(member.id, problem)
    onProblem(member.id, problem)
  }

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
        if (reported.delete(id)) onProblem(id, undefined)
      }
      tracked.set(id, {
        failures,
        isReported,
        timer: setTimeout(resolve, quietMs ?? gapMs).unref(),
      })
      if (isReported) void report(member)
    },
  }
}

const quietPeriodMs = (members: readonly Member[]): number =>
  Math.max(
    MIN_QUIET_MS,
    members.filter(({ status }) => status === 'alive').length * QUIET_MS_PER_MEMBER,
  )

const describeBlockedUdp = (
  { name, addr, port }: Member,
  overloaded: string | undefined,
): string => {
  const state = overloaded === undefined ? 'blocked' : 'late or blocked'
  const advice = overloaded ?? `open UDP port ${port} in both directions`
  return `UDP is ${state} between this node and ${name} (${joinHostPort(addr, port)}): gossip uses TCP instead and is slower; ${advice}`
}
