// How a spec names exactly one image, whatever its tag points to on some host.
import * as v from 'valibot'

export const ImageIdentitySchema = v.object({
  image: v.string(),
  /** What `image` resolved to at `serfnode up`. The tag may have moved since. */
  image_id: v.string(),
  /** A fingerprint of the image that, unlike its id, is the same on every engine. */
  image_mark: v.string(),
  /** `name@sha256:...`, if a registry has the image. */
  image_digest: v.optional(v.string()),
  /** Such as `linux/arm64`, if the user chose one. `placement.arch` then names its architecture. */
  image_platform: v.optional(v.string()),
  /** The architecture of the image `image_id`. Absent in the specs of older releases. */
  image_arch: v.optional(v.string()),
})

export type ImageIdentity = v.InferOutput<typeof ImageIdentitySchema>

export const toImageIdentity = (source: ImageIdentity): ImageIdentity => {
  const { image, image_id, image_mark, image_digest, image_platform, image_arch } = source
  return {
    image,
    image_id,
    image_mark,
    ...(image_digest !== undefined && { image_digest }),
    ...(image_platform !== undefined && { image_platform }),
    ...(image_arch !== undefined && { image_arch }),
  }
}

type ImageUser = ImageIdentity & {
  hooks?: { pre_start?: readonly { image?: ImageIdentity }[] }
}

/** The image of a service, and then those of its `pre_start` hooks. */
export const specImages = (spec: ImageUser): ImageIdentity[] => [
  toImageIdentity(spec),
  ...(spec.hooks?.pre_start ?? []).flatMap(({ image }) => image ?? []),
]

/** Equal for all spellings of one name: `redis`, `redis:latest`, `docker.io/library/redis`. */
export const normalizeImageName = (name: string): string =>
  name
    .replace(/^(index\.)?docker\.io\//, '')
    .replace(/^library\//, '')
    .replace(/:latest$/, '')

/** Equal for the uses of a name that one image serves. */
export const imageNameKey = (name: string, platform = ''): string =>
  `${normalizeImageName(name)} ${platform}`
