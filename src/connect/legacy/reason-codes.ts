// Up to 1.9.4, for running hosts. Their nodes send these reasons without a code. The sentences here are
// theirs, and do not follow when one of ours is reworded.
import type { PlacementView, ReplicaView } from '../../views/placement-view.ts'
import type { RequestFailure } from '../api/node-error.ts'

export const withStuckCodes = <View extends PlacementView>(placement: View): View => ({
  ...placement,
  replicas: placement.replicas.map(withStuckCode),
})

const withStuckCode = (replica: ReplicaView): ReplicaView =>
  replica.stuck_code === undefined && replica.stuck?.startsWith('stays with')
    ? { ...replica, stuck_code: 'held-by-data' }
    : replica

/** For a promotion that was refused because too few hosts are up. Any other reason stays unknown. */
export const withQuorumCode = (failure: RequestFailure): RequestFailure => {
  const { reason_code, detail } = failure
  if (reason_code !== undefined || !detail.includes('too few are up without')) return failure
  const code = detail.includes('on_cut: majority') ? 'no-majority' : 'minority'
  return { ...failure, reason_code: code }
}
