import { FIELD_VALIDATORS } from '../catalog/fields.ts'
import type { KeyMember } from './keyring.ts'

/**
 * Whether this node has run longer than every other node that it reaches. Only nodes that answer on
 * the peer channel count: any holder of the gossip key can advertise a false start time, and a node
 * whose agent hangs cannot finish a rotation.
 */
export const isOldest = (
  self: string,
  members: readonly KeyMember[],
  isReachable: (id: string) => boolean,
): boolean => {
  const [oldest] = members
    .flatMap(({ id, tags }) => {
      const started = tags['timestamp'] ?? ''
      const isEligible = FIELD_VALIDATORS.timestamp(started) && (id === self || isReachable(id))
      return isEligible ? [{ id, started: Number(started) }] : []
    })
    .sort((a, b) => a.started - b.started || (a.id < b.id ? -1 : 1))
  return oldest?.id === self
}
