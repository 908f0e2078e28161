import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import { matchesPlatform } from '../../drivers/docker/platform.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { fetchedTag } from './fetched-tag.ts'
import { releaseTag } from './release-tag.ts'

/**
 * By service version: the reference under which this engine has its image. Absent if it is missing.
 */
export type LocalImageNames = ReadonlyMap<string, string>

export type ImageLookup = Pick<Docker, 'inspectImage' | 'version'>

const engineArchitectures = new WeakMap<object, string>()

export const engineArchitecture = async (docker: Pick<Docker, 'version'>): Promise<string> => {
  const arch = engineArchitectures.get(docker) ?? (await docker.version()).Arch
  engineArchitectures.set(docker, arch)
  return arch
}

/** A digest stands for the image in all the architectures that its registry has. */
export const isSameImage = (
  image: ImageInspect,
  { image_mark, image_digest, image_platform }: ImageIdentity,
): boolean =>
  imageFingerprint(image) === image_mark ||
  (image.RepoDigests.some((digest) => digest === image_digest) &&
    (image_platform === undefined || matchesPlatform(image, image_platform)))

/**
 * Whether the engine `runner` may run this copy of the image. Only `platform` asks for emulation.
 * A spec without `image_arch` is from before that rule, and keeps running as it does.
 */
export const mayRunImage = async (
  runner: Pick<Docker, 'version'>,
  { Architecture }: ImageInspect,
  { image_arch, image_platform }: ImageIdentity,
): Promise<boolean> =>
  !image_arch || image_platform !== undefined || Architecture === (await engineArchitecture(runner))

/** The copies of an image that an engine has, for any architecture, each with a reference to it. */
export async function* findCopies(
  docker: Pick<Docker, 'inspectImage'>,
  identity: ImageIdentity,
): AsyncGenerator<{ ref: string; image: ImageInspect }> {
  const named = await docker.inspectImage(identity.image)
  if (named && isSameImage(named, identity)) yield { ref: identity.image, image: named }
  for (const ref of [identity.image_id, identity.image_digest, fetchedTag(identity)]) {
    const image = ref === undefined ? undefined : await docker.inspectImage(ref)
    if (ref !== undefined && image) yield { ref, image }
  }
  const kept = await docker.inspectImage(releaseTag(identity))
  if (kept && isSameImage(kept, identity)) yield { ref: releaseTag(identity), image: kept }
}

/** The first copy on `docker` that the engine `runner` may run. */
export const findRunnableCopy = async (
  docker: Pick<Docker, 'inspectImage'>,
  identity: ImageIdentity,
  runner: Pick<Docker, 'version'>,
): Promise<{ ref: string; image: ImageInspect } | undefined> => {
  for await (const copy of findCopies(docker, identity)) {
    if (await mayRunImage(runner, copy.image, identity)) return copy
  }
  return undefined
}

/**
 * The reference under which an engine has exactly this image, or undefined. That is its name,
 * unless the name points to another image there, as it does after a rollback.
 */
export const findImage = async (
  docker: ImageLookup,
  identity: ImageIdentity,
): Promise<string | undefined> =>
  identity.image_id === ''
    ? identity.image
    : (await findRunnableCopy(docker, identity, docker))?.ref
