import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ImageFetchProgress } from '../images/image-fetcher.ts'

/** `key` is that of the image in `LocalImageNames`. */
export type RequiredImage = { key: string; identity: ImageIdentity }

/** The image of a service, and those of its `pre_start` hooks. */
export const requiredImages = (spec: ServiceSpec): RequiredImage[] => [
  { key: spec.version, identity: spec },
  ...(spec.hooks?.pre_start ?? []).flatMap(({ image }) =>
    image ? { key: image.image_id, identity: image } : [],
  ),
]

/** The first of them that is still being fetched. `fetching` is by image id. */
export const findImageFetch = (
  spec: ServiceSpec,
  fetching: ReadonlyMap<string, ImageFetchProgress>,
): ImageFetchProgress | undefined =>
  requiredImages(spec).flatMap(({ identity }) => fetching.get(identity.image_id) ?? [])[0]
