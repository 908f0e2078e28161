// Adds and removes the tags of release-tag.ts. The images belong to the user, so none is deleted.
import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { isFetchedTag, withoutDefaultRegistry } from './fetched-tag.ts'
import { findCopies } from './find-image.ts'
import { isReleaseTag, releaseTag } from './release-tag.ts'

type ReleaseTagOptions = {
  docker: Pick<
    Docker,
    'listImages' | 'inspectImage' | 'tagImage' | 'removeImage' | 'createEmptyImage'
  >
  /** Runs each change of an image's tags. */
  retag?(image: ImageInspect, change: () => Promise<void>): Promise<unknown>
}

const runChange: NonNullable<ReleaseTagOptions['retag']> = (_, change) => change()

/** Tags those of the images that this engine has. One that it has fetched has a tag already. */
export const addReleaseTags = async (
  releases: readonly ImageIdentity[],
  { docker, retag = runChange }: ReleaseTagOptions,
): Promise<void> => {
  for (const [tag, identity] of new Map(releases.map((each) => [releaseTag(each), each]))) {
    if (identity.image_id === '') continue
    const { value: copy, done } = await findCopies(docker, identity).next()
    if (done) continue
    const { Id, RepoTags } = copy.image
    if (RepoTags.some((name) => isFetchedTag(name) || withoutDefaultRegistry(name) === tag))
      continue
    await retag(copy.image, () => ignoreNotFound(docker.tagImage(Id, tag)))
  }
}

/** Removes all release tags, except those that still keep an image of `releases`. */
export const removeReleaseTags = async (
  releases: readonly ImageIdentity[],
  { docker, retag = runChange }: ReleaseTagOptions,
): Promise<void> => {
  const needed = new Set(releases.map(releaseTag))
  const unneeded = (await docker.listImages()).flatMap(({ RepoTags }) =>
    RepoTags.filter(isReleaseTag).filter(
      // An image has both kinds of tag if it was tagged while its fetch was finishing.
      (tag) => !needed.has(withoutDefaultRegistry(tag)) || RepoTags.some(isFetchedTag),
    ),
  )
  for (const tag of unneeded) {
    const image = await docker.inspectImage(tag)
    if (!image) continue
    await retag(image, async () => {
      // An engine deletes an image with its last tag, so that tag moves to an empty image first.
      if (image.RepoTags.length === 1) await docker.createEmptyImage(tag)
      await ignoreNotFound(docker.removeImage(tag))
    })
  }
}
