import type { Docker } from '../../drivers/docker/client.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { isCopyIdentity, specCopies } from '../../spec/service/mounted-paths.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { findImage, type ImageLookup } from '../images/find-image.ts'
import type { ImageFetchProgress } from '../images/image-fetcher.ts'
import { findStoredCopy } from '../mounts/stored-copies.ts'

/** `key` is that of the image in `LocalImageNames`. */
export type RequiredImage = { key: string; identity: ImageIdentity }

/** The image of a service, those of its `pre_start` hooks, and its copies of project files. */
export const requiredImages = (spec: ServiceSpec): RequiredImage[] => [
  { key: spec.version, identity: spec },
  ...(spec.hooks?.pre_start ?? []).flatMap(({ image }) =>
    image ? { key: image.image_id, identity: image } : [],
  ),
  ...specCopies(spec).map((identity) => ({ key: identity.image_id, identity })),
]

export type RequiredImageLookup = ImageLookup & Pick<Docker, 'inspectVolume'>

/** The reference to an image on this engine, or the path of a copy on its host. */
export const findRequiredImage = (
  docker: RequiredImageLookup,
  identity: ImageIdentity,
): Promise<string | undefined> =>
  isCopyIdentity(identity)
    ? findStoredCopy(docker, identity.image_mark)
    : findImage(docker, identity)

/** The first of them that is still being fetched. `fetching` is by image id. */
export const findImageFetch = (
  spec: ServiceSpec,
  fetching: ReadonlyMap<string, ImageFetchProgress>,
): ImageFetchProgress | undefined =>
  requiredImages(spec).flatMap(({ identity }) => fetching.get(identity.image_id) ?? [])[0]
