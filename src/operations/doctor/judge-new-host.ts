import { type Finding, isFailed, needsFix } from './finding.ts'
import { judgeCluster } from './judge-cluster.ts'
import { hasRoundTrip } from './judge-tunnel.ts'
import type { Observation } from './observation.ts'

export type Admission = {
  /** `alone`: it is the command's own host, and no other is up. */
  result: 'connected' | 'alone' | 'unconnected'
  /** Those about the host, and the ways to and from it. */
  findings: Finding[]
  /** Whether all of these ways work as they should. */
  isSettled: boolean
}

/**
 * One other host is enough, so that a broken third one does not hold up an upgrade. The host's
 * router must have got an answer from it, and nothing between the two may have failed.
 */
export const judgeNewHost = (
  all: readonly Observation[],
  { id, isLocal }: { id: string; isLocal: boolean },
): Admission => {
  const involves = ({ host, peer }: Finding, hostId: string): boolean =>
    host.id === hostId || peer?.id === hostId
  const findings = judgeCluster(all).filter((finding) => involves(finding, id))
  const ways = findings.filter(({ peer }) => peer)
  const own = all.find(({ host }) => host.id === id)
  const others = all.filter((each) => each !== own)
  const isConnected = others.some(
    (other) =>
      own &&
      hasRoundTrip(own, other) &&
      !ways.some((way) => involves(way, other.host.id) && isFailed(way)),
  )
  const isAlone = own !== undefined && others.length === 0 && isLocal
  return {
    result: isConnected ? 'connected' : isAlone ? 'alone' : 'unconnected',
    findings,
    isSettled: !ways.some(needsFix),
  }
}
