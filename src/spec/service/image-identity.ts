// How a spec names exactly one image, whatever its tag points to on some host.
import * as v from 'valibot'

/** The fields mean what they mean in a service's spec. */
export const ImageIdentitySchema = v.object({
  image: v.string(),
  image_id: v.string(),
  image_mark: v.string(),
  image_digest: v.optional(v.string()),
  image_platform: v.optional(v.string()),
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
