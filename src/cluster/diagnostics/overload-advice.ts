// Silence from a member may mean a closed port, or that one of the two hosts is too busy.
import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import type { Member } from '../catalog/member.ts'
import { findPeerAddress } from '../rpc/peer-address.ts'

const CONNECT_TIMEOUT_MS = 3_000

/**
 * Resolves to a sentence if this host or that of one of these members is overloaded. It takes the
 * place of advice about a port.
 */
export type BlameOverload = (memberIds: readonly string[]) => Promise<string | undefined>

/** For a member that does not answer on its peer channel. A kernel accepts connections under any load. */
export const adviseOnChannel = async (
  member: Member,
  { blameOverload, signal }: { blameOverload: BlameOverload; signal: AbortSignal },
): Promise<string | undefined> => {
  const address = findPeerAddress(member)
  if (!address) return undefined
  const target = joinHostPort(address.host, address.port)
  if (!(await canConnectTcp(target, CONNECT_TIMEOUT_MS, signal)))
    return `${target} accepts no connection; check that its node runs, and open that TCP port`
  return (await blameOverload([member.id])) ?? 'its port is open, so read the log of that node'
}
