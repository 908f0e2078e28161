import type { ClusterState } from '../state.ts'
import { historyOf, versionsInRecord } from './lineage.ts'
import { toReleaseImage } from './new-release.ts'
import { hasOutcome, type Release } from './release.ts'

export type ReleaseImage = Release['image']

/** Images are large, so hosts keep those of fewer releases than the history lists. */
const RELEASES_WITH_IMAGES = 3

/** The images that hosts keep, for the services and for a rollback. */
export const restorableImages = (state: ClusterState): ReleaseImage[] =>
  [...state.services].flatMap(([serviceKey, service]) => {
    const { releases, specs } = historyOf(state, serviceKey)
    const restorable = releases.filter(
      (release) => hasOutcome(release, 'deployed') && specs.has(release.version),
    )
    return [
      ...versionsInRecord(service).map(({ spec }) => toReleaseImage(spec)),
      ...restorable.slice(-RELEASES_WITH_IMAGES).map(({ image }) => image),
    ]
  })
