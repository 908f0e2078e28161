import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { Progress } from '../output/progress.ts'
import type { LocalImage } from './local-image.ts'

type Engines = {
  here: Pick<Docker, 'inspectImage'>
  there: Pick<Docker, 'inspectImage' | 'pullImage'>
  progress: Pick<Progress, 'update'>
  signal: AbortSignal
}

const isSame = (local: ImageInspect, far: ImageInspect | undefined): boolean =>
  far !== undefined && imageFingerprint(local) === imageFingerprint(far)

/**
 * Which of a node's images have to be carried to an engine: its own and those of its children that are
 * here and are not the same there. Others are pulled there, as are those that are pulled at each start.
 */
export const findMissingImages = async (
  node: LocalImage,
  children: readonly Pick<ChildSettings, 'image' | 'pull'>[],
  { here, there, progress, signal }: Engines,
): Promise<LocalImage[]> => {
  const lacking: LocalImage[] = []
  if (!isSame(node.image, await there.inspectImage(node.name))) lacking.push(node)
  const pulls = new Map(children.map(({ image, pull }) => [image, pull]))
  for (const [name, pull] of pulls) {
    const [local, far] = await Promise.all([here.inspectImage(name), there.inspectImage(name)])
    if (local ? isSame(local, far) : far) continue
    const isPulled = async () => {
      progress.update(`pulling ${name} on that host`)
      return there.pullImage(name, { signal }).then(
        () => true,
        () => false,
      )
    }
    // A registry may have another image by the name of one that was built here.
    const mayPull = local ? pull === 'always' : pull !== 'never'
    if (mayPull && (await isPulled())) continue
    signal.throwIfAborted()
    // If the image cannot be pulled, the node reports it and tries again.
    if (local) lacking.push({ name, image: local })
  }
  return lacking
}

/** What a node and its children run, to tell a change by: marks of what is here, else names. */
export const imageFingerprints = async (
  node: LocalImage,
  children: readonly Pick<ChildSettings, 'image'>[],
  here: Pick<Docker, 'inspectImage'>,
): Promise<string[]> => {
  const ofChildren = children.map(async ({ image }) => {
    const found = await here.inspectImage(image)
    return found ? imageFingerprint(found) : image
  })
  return [imageFingerprint(node.image), ...(await Promise.all(ofChildren))]
}
