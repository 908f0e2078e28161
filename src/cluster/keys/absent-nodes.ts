import { joinHostPort, splitHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'
import { PEER_PORT } from '../catalog/tags.ts'
import type { KnownMember } from '../partition/known-members.ts'
import { countsAsMember } from '../partition/partition.ts'
import type { PeerAddress } from '../rpc/peer-client.ts'
import type { Seed } from '../secret/token.ts'

export type AbsentNodesInput = {
  /** Members that are there, or were and did not leave. */
  known: Iterable<KnownMember>
  /** Where a member's peer channel is; undefined when it has none. */
  placeOf(member: KnownMember): PeerAddress | undefined
  now: number
}

/** Members that were there lately, are not, and did not leave: old keys are kept for them. */
export const listAbsentNodes = ({ known, placeOf, now }: AbsentNodesInput) =>
  lost(known)
    .filter((one) => countsAsMember(one, now))
    .map((one) => {
      const place = placeOf(one)
      return { name: one.name, ...(place && { place }) }
    })

/**
 * Peer channels of nodes that may know a later key although they are no members here: seeds, and members
 * of long ago, which may have left while this node was off.
 */
export const listFallbackPeers = (
  { known, placeOf, now }: AbsentNodesInput,
  { alive, seeds }: { alive: readonly Pick<Member, 'addr' | 'port'>[]; seeds: readonly Seed[] },
): PeerAddress[] => {
  const there = new Set(alive.map(({ addr, port }) => joinHostPort(addr, port)))
  const elsewhere = seeds.filter(({ address }) => !there.has(address))
  const remembered = lost(known).filter((one) => !countsAsMember(one, now))
  return [...elsewhere.map(seedPeerAddress), ...remembered.flatMap((one) => placeOf(one) ?? [])]
}

const lost = (known: Iterable<KnownMember>): KnownMember[] =>
  [...known].filter(({ lostAt }) => lostAt !== undefined)

/** The peer channel of the node that gossips at `address`. */
export const seedPeerAddress = ({ address, peer_port = PEER_PORT }: Seed): PeerAddress => ({
  host: splitHostPort(address).host,
  port: peer_port,
})
