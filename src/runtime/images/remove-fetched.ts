// Removes the images that this host has fetched and no longer needs. It only ever removes names
// that the node has given, so an image to which a user has given one stays.
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { fetchedTag, isFetchedTag, withoutDefaultRegistry } from './fetched-tag.ts'
import { findCopies } from './find-image.ts'

export type RetainedImages = {
  /** A host that has one of these keeps it. */
  everywhere: readonly ImageIdentity[]
  /** One copy in the cluster is enough. */
  somewhere: readonly ImageIdentity[]
}

export type ImageHost = { id: string; docker: Pick<Docker, 'inspectImage'> }

type RemovalOptions = {
  docker: Pick<Docker, 'listImages' | 'inspectImage' | 'removeImage' | 'listContainers'>
  /** The id of this host. */
  self: string
  /** The other live hosts. */
  others: readonly ImageHost[]
  isOwnName(name: string, image: ImageInspect): boolean
  /** Those of the fetched tags whose images stay for now, although no release needs them. */
  spare?(tags: readonly string[], retained: RetainedImages): readonly string[]
  onRemoved(image: ImageInspect): void
}

const isCopyOf = (image: ImageInspect, identity: ImageIdentity): boolean =>
  imageFingerprint(image) === identity.image_mark ||
  image.RepoTags.map(withoutDefaultRegistry).includes(fetchedTag(identity))

/**
 * Two hosts must not each rely on the other's copy. So a fetched one counts only on a host with a
 * lower id, and a user's own anywhere.
 */
const isKeptElsewhere = async (
  { Architecture }: ImageInspect,
  identity: ImageIdentity,
  { self, others }: RemovalOptions,
): Promise<boolean> => {
  const keeps = async ({ id, docker }: ImageHost): Promise<boolean> => {
    for await (const { image } of findCopies(docker, identity)) {
      const isLasting = id < self || !image.RepoTags.some(isFetchedTag)
      if (isLasting && image.Architecture === Architecture) return true
    }
    return false
  }
  // A host that does not answer may have no copy.
  for (const other of others) if (await keeps(other).catch(() => false)) return true
  return false
}

const remove = async (image: ImageInspect, options: RemovalOptions): Promise<void> => {
  const { docker, isOwnName, onRemoved } = options
  const fetchedTags = image.RepoTags.filter(isFetchedTag)
  const ownNames = image.RepoTags.filter((name) => isOwnName(withoutDefaultRegistry(name), image))
  const isUsers = fetchedTags.length + ownNames.length < image.RepoTags.length
  // The digest of a pull holds an image too. Our tag goes last, so that a later pass can finish this.
  const refs = isUsers ? fetchedTags : [...ownNames, ...image.RepoDigests, ...fetchedTags]
  for (const ref of refs) {
    if ((await docker.inspectImage(ref))?.Id === image.Id) await docker.removeImage(ref)
  }
  if (!isUsers) onRemoved(image)
}

const listFetchedTags = ({ RepoTags }: { RepoTags: readonly string[] }): string[] =>
  RepoTags.filter(isFetchedTag).map(withoutDefaultRegistry)

/** Resolves to whether an image was left only because a container uses it, or is about to. */
export const removeFetchedImages = async (
  retained: RetainedImages,
  options: RemovalOptions,
): Promise<boolean> => {
  const { docker } = options
  const { everywhere, somewhere } = retained
  const images = await docker.listImages()
  const spared = options.spare?.(images.flatMap(listFetchedTags), retained) ?? []
  const keptTags = new Set([...everywhere.map(fetchedTag), ...spared])
  const candidates = images.filter((image) => {
    const tags = listFetchedTags(image)
    return tags.length > 0 && !tags.some((tag) => keptTags.has(tag))
  })
  let isAnyInUse = spared.length > 0
  for (const { Id } of candidates) {
    const image = await docker.inspectImage(Id)
    if (!image || everywhere.some((identity) => isCopyOf(image, identity))) continue
    const lastCopy = somewhere.find((identity) => isCopyOf(image, identity))
    if (lastCopy && !(await isKeptElsewhere(image, lastCopy, options))) continue
    const containers = await docker.listContainers({ all: true })
    if (containers.some(({ ImageID }) => ImageID === image.Id)) isAnyInUse = true
    else await remove(image, options)
  }
  return isAnyInUse
}
