import { parseMemberVolume } from '../../spec/service/members.ts'
import type { ClusterState } from '../state.ts'

/** The volume is a member's, and another member has one from which it can be filled again. */
export const canRefill = ({ volumes }: ClusterState, name: string): boolean => {
  const own = parseMemberVolume(name)
  if (!own) return false
  return [...volumes.values()].some(
    (other) =>
      other.isFounded &&
      (other.state === 'used' || other.state === 'unused') &&
      other.name !== name &&
      parseMemberVolume(other.name)?.volume === own.volume,
  )
}
