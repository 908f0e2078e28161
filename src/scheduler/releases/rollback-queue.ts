import type { ClusterState, ServiceEdit } from '../state.ts'

/** Marks the services that follow `first`, so that a rollback which is repeated can tell how far it came. */
export const queueRollbacks = (
  queue: readonly string[],
  first: string,
  { services }: ClusterState,
): ServiceEdit[] =>
  [...services]
    .filter(
      ([key, { isRollbackQueued }]) => queue.includes(key) && key !== first && !isRollbackQueued,
    )
    .map(([key, service]) => [key, { ...service, isRollbackQueued: true }])
