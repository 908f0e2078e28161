import { joinHostPort, splitHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'
import { PEER_PORT } from '../catalog/tags.ts'
import type { KnownMember } from '../partition/known-members.ts'
import { countsAsMember } from '../partition/partition.ts'
import type { PeerAddress } from '../rpc/peer-client.ts'
import type { Seed } from '../secret/token.ts'

type AbsentNodesInput = {
  /** Current members, and those that disappeared without leaving. */
  known: Iterable<KnownMember>
  /** Returns undefined for a member without a peer channel. */
  findAddress(member: KnownMember): PeerAddress | undefined
  now: number
}

/** Members that disappeared recently without leaving. Old gossip keys are kept for them. */
export const listAbsentNodes = ({ known, findAddress, now }: AbsentNodesInput) =>
  keepLost(known)
    .filter((member) => countsAsMember(member, now))
    .map((member) => {
      const address = findAddress(member)
      return { name: member.name, ...(address && { address }) }
    })

/**
 * The peer addresses of non-members that may know a newer key: seeds, and former members, which may
 * have left while this node was down.
 */
export const listFallbackPeers = (
  { known, findAddress, now }: AbsentNodesInput,
  { alive, seeds }: { alive: readonly Pick<Member, 'addr' | 'port'>[]; seeds: readonly Seed[] },
): PeerAddress[] => {
  const aliveAddresses = new Set(alive.map(({ addr, port }) => joinHostPort(addr, port)))
  const unjoinedSeeds = seeds.filter(({ address }) => !aliveAddresses.has(address))
  const formerMembers = keepLost(known).filter((member) => !countsAsMember(member, now))
  return [
    ...unjoinedSeeds.map(seedPeerAddress),
    ...formerMembers.flatMap((member) => findAddress(member) ?? []),
  ]
}

const keepLost = (known: Iterable<KnownMember>): KnownMember[] =>
  [...known].filter(({ lostAt }) => lostAt !== undefined)

/** The peer address of the node that gossips at the seed's address. */
export const seedPeerAddress = ({ address, peer_port = PEER_PORT }: Seed): PeerAddress => ({
  host: splitHostPort(address).host,
  port: peer_port,
})
