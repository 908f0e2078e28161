import type { Member } from '../catalog/member.ts'
import { PEER_PORT } from '../catalog/tags.ts'
import type { PeerAddress } from './peer-client.ts'

/** The fields of a member that locate its peer channel. */
export type PeerMember = Pick<Member, 'id' | 'addr' | 'tags' | 'refused'>

/**
 * A member's peer channel is at its gossip address and the port in its `peer_port` tag. Returns
 * undefined for plain Serf agents, which have none, and for refused members.
 */
export const findPeerAddress = ({
  id,
  addr,
  tags,
  refused,
}: PeerMember): PeerAddress | undefined => {
  const { name, timestamp, peer_port: port = `${PEER_PORT}` } = tags
  if (refused !== undefined || name === undefined || timestamp === undefined) return undefined
  return { id, host: addr, port: Number(port) }
}
