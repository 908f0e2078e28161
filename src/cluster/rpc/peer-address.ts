import type { Member } from '../catalog/member.ts'
import { PEER_PORT } from '../catalog/tags.ts'
import type { PeerAddress } from './peer-client.ts'

/** What of a member its channel is found by. */
export type PeerMember = Pick<Member, 'id' | 'addr' | 'tags' | 'refused'>

/**
 * Where a member's channel is: at its address, at the port of its tag `peer_port`. Undefined for
 * plain Serf agents, which have none, and for members whose fields may not enter.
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
