// Up to 1.1.0, for running hosts. The view of such a node has no `copies`, only current standby copies.
import type { CopyView, StandbyView } from '../custody-view.ts'

/** The newest comes first. */
export const toCopyViews = (standbys: readonly StandbyView[] = []): CopyView[] =>
  standbys
    .flatMap(({ id, volumes, services, from, to, copy }) =>
      to && copy
        ? { id, volumes, services, from, to, state: 'standby' as const, taken: copy.taken }
        : [],
    )
    .reverse()
