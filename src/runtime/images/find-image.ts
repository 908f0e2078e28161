import type { Docker } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'

export type ImageIdentity = Pick<
  ServiceSpec,
  'image' | 'image_id' | 'image_mark' | 'image_digest' | 'image_platform'
>

/**
 * By service version: the reference under which this engine has its image. Absent if it is missing.
 */
export type LocalImageNames = ReadonlyMap<string, string>

/**
 * The reference under which an engine has exactly this image, or undefined. That is its name,
 * unless the name points to another image there, as it does after a rollback.
 */
export const findImage = async (
  docker: Pick<Docker, 'inspectImage'>,
  { image, image_id, image_mark, image_digest }: ImageIdentity,
): Promise<string | undefined> => {
  if (image_id === '') return image
  const named = await docker.inspectImage(image)
  if (named && imageFingerprint(named) === image_mark) return image
  for (const reference of [image_id, image_digest]) {
    if (reference !== undefined && (await docker.inspectImage(reference))) return reference
  }
  return undefined
}
