// Decides when a host that is down may be assumed to have stopped the replicas that need a quorum.
// Its node does that when it finds itself in a minority, so the assumption is wrong while the host
// runs without a node, and before this host has been in a majority without it for long enough.

import { formatStep } from '../lib/steps.ts'
import type { AbsentPeer } from '../network/tunnel/absent-peers.ts'
import { isOldHost } from '../spec/versions/version-floor.ts'
import type { Claimant } from './claim-precedence.ts'
import { type HostLiveness, isDown, isFenced, type LivenessMap, quorumMargin } from './liveness.ts'
import { type ClusterState, hostName } from './state.ts'

type FencingView = { state: ClusterState; liveness: LivenessMap }

/** Counted from the last sign of life, or from when this host regained the quorum. */
export const FENCE_AFTER_MS = 30_000
/** One network is enough, but a host may lack the route to some. */
const MAX_PROBED_ADDRESSES = 3

/** Returns a function that tells which hosts that are `down` are `unattended` or `fenced`. */
export const createFencingTracker = () => {
  /** By host id: since when nothing has answered there. Times are of a monotonic clock. */
  let silentSince = new Map<string, number>()
  let lastPresence: LivenessMap = new Map()

  return (state: ClusterState, presence: LivenessMap, now: number) => {
    const hasRegainedQuorum = quorumMargin(presence) > 0 && quorumMargin(lastPresence) <= 0
    const previous = hasRegainedQuorum ? new Map<string, number>() : silentSince
    const unattended = findUnattended(state, presence)
    silentSince = new Map()

    const assess = (id: string, liveness: HostLiveness): HostLiveness => {
      // No router is probed during an upgrade, so that time is no silence.
      if (liveness === 'up' || liveness === 'left' || liveness === 'upgrading') return liveness
      if (unattended.has(id) && isDown(liveness)) return 'unattended'
      // Its replicas may go on behind a router that cannot answer ours.
      if (isOldHost(state.hosts.get(id))) return liveness
      const hasReturned = isDown(lastPresence.get(id)) && !isDown(liveness)
      const since = hasReturned ? now : (previous.get(id) ?? now)
      silentSince.set(id, since)
      return isDown(liveness) && now >= since + FENCE_AFTER_MS ? 'fenced' : liveness
    }

    const liveness = new Map([...presence].map(([id, each]) => [id, assess(id, each)]))
    lastPresence = presence
    const deadlines = [...silentSince.values()].map((since) => since + FENCE_AFTER_MS)
    return { liveness, wakeAt: Math.min(...deadlines.filter((at) => at > now)) }
  }
}

/** The word of one reachable host is enough: this one may have no path to that router. */
const findUnattended = ({ hosts }: ClusterState, presence: LivenessMap): Set<string> =>
  new Set(
    [...hosts].flatMap(([id, { network }]) =>
      isDown(presence.get(id)) ? [] : (network?.unattendedPeers ?? []),
    ),
  )

/** The hosts whose routers to probe: those that are away with replicas, until they are fenced. */
export const findAbsentPeers = ({
  self,
  state,
  liveness,
}: FencingView & { self: string }): AbsentPeer[] => {
  const ownSubnets = Object.values(state.hosts.get(self)?.slices ?? {}).map(({ subnet }) => subnet)
  return [...state.hosts].flatMap(([id, { claims, slices = {} }]) => {
    if (!isDown(liveness.get(id)) || isFenced(liveness.get(id))) return []
    const addresses = Object.values(slices)
      .filter(({ subnet }) => ownSubnets.includes(subnet))
      .map(({ transit }) => transit)
      .slice(0, MAX_PROBED_ADDRESSES)
    return addresses.length > 0 && Object.keys(claims).length > 0 ? { id, addresses } : []
  })
}

/** The claim of a host that is down, but may still run the replica. */
export const findUnfencedClaimant = (
  claimants: readonly Claimant[],
  { liveness }: FencingView,
): Claimant | undefined =>
  claimants.find(
    ({ host, claim }) =>
      claim.phase === 'active' && isDown(liveness.get(host)) && !isFenced(liveness.get(host)),
  )

/** The owner of a slot and why it stays that, if its host is `unattended`. */
export const toUnsupervised = (
  owner: Claimant | undefined,
  { state, liveness }: FencingView,
): { owner: Claimant; blocked: string } | undefined => {
  if (!owner || liveness.get(owner.host) !== 'unattended') return undefined
  const name = hostName(state, owner.host)
  return { owner, blocked: `goes on unsupervised on ${name}, whose node is stopped` }
}

/** Other hosts cannot tell a node that was stopped from one whose container was removed. */
export const ADD_HOST_AGAIN = {
  text: 'if that container is gone, run on another host',
  command: 'serfnode host add ADDRESS',
  is_local: true,
}

/** For the host `name`, if it is `unattended`. Each command is for the machine that it names. */
export const describeUnattendedHost = (name: string): string =>
  `its node is stopped, and its replicas go on unsupervised; run on ${name}: docker start serfnode-host; ${formatStep(ADD_HOST_AGAIN)}`
