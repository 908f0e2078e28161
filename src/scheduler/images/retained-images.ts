import type { RetainedImages } from '../../runtime/images/remove-fetched.ts'
import { type ImageIdentity, specImages } from '../../spec/service/image-identity.ts'
import { versionsInRecord } from '../releases/lineage.ts'
import { type ReleaseImage, restorableImages } from '../releases/release-images.ts'
import type { ClusterState } from '../state.ts'
import type { ServiceImages } from './deployed-images.ts'

const toIdentity = ({ name, id, mark }: ReleaseImage): ImageIdentity => ({
  image: name,
  image_id: id,
  image_mark: mark,
})

/** The images that a failover, a rollback or the next `up` may need. */
export const findRetainedImages = (
  state: ClusterState,
  records: ReadonlyMap<string, ServiceImages>,
): RetainedImages => {
  const histories = [...state.services.keys()].flatMap((key) => state.histories.get(key) ?? [])
  return {
    everywhere: [
      ...[...state.services.values()]
        .flatMap(versionsInRecord)
        .flatMap(({ spec }) => specImages(spec)),
      ...restorableImages(state).map(toIdentity),
      ...[...records.values()].flatMap(({ current }) => current),
    ],
    somewhere: histories.flatMap(({ releases, specs }) => [
      ...releases.map(({ image }) => toIdentity(image)),
      ...[...specs.values()].flatMap(({ spec }) => specImages(spec)),
    ]),
  }
}

/** The images of all releases that a deployed service runs or can return to. */
export const findReleaseImages = (state: ClusterState): ImageIdentity[] => {
  const { everywhere, somewhere } = findRetainedImages(state, new Map())
  return [...everywhere, ...somewhere]
}
