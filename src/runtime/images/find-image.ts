import type { Docker } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'

export type ImageIdentity = Pick<ServiceSpec, 'image' | 'image_id' | 'image_mark' | 'image_digest'>

/** What this engine calls the image of each version of a service; absent: it does not have it. */
export type LocalImageNames = ReadonlyMap<string, string>

/**
 * What an engine calls exactly this image: its name, unless that stands for another one there, such as after an
 * update that was taken back. Undefined: the engine does not have it.
 */
export const findImage = async (
  docker: Pick<Docker, 'inspectImage'>,
  { image, image_id, image_mark, image_digest }: ImageIdentity,
): Promise<string | undefined> => {
  if (image_id === '') return image
  const named = await docker.inspectImage(image)
  if (named && imageFingerprint(named) === image_mark) return image
  for (const other of [image_id, image_digest]) {
    if (other !== undefined && (await docker.inspectImage(other))) return other
  }
  return undefined
}
