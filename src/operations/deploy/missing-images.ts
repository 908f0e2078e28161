import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { imageFingerprint } from '../../drivers/docker/image-fingerprint.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { LocalImage } from './local-image.ts'

type DeployEngines = {
  local: Pick<Docker, 'inspectImage'>
  remote: Pick<Docker, 'inspectImage' | 'pullImage'>
  progress: Pick<Progress, 'update'>
  signal: AbortSignal
}

const isSameImage = (local: ImageInspect, remote: ImageInspect | undefined): boolean =>
  remote !== undefined && imageFingerprint(local) === imageFingerprint(remote)

/**
 * The images that must be transferred: those of the node and its children that exist locally and
 * differ on the remote engine. Images that are not local, or have `pull: always`, are pulled there
 * instead.
 */
export const findMissingImages = async (
  node: LocalImage,
  children: readonly Pick<ChildSettings, 'image' | 'pull'>[],
  { local, remote, progress, signal }: DeployEngines,
): Promise<LocalImage[]> => {
  const missing: LocalImage[] = []
  if (!isSameImage(node.image, await remote.inspectImage(node.name))) missing.push(node)
  const pullPolicies = new Map(children.map(({ image, pull }) => [image, pull]))
  for (const [name, pull] of pullPolicies) {
    const [localImage, remoteImage] = await Promise.all([
      local.inspectImage(name),
      remote.inspectImage(name),
    ])
    if (localImage ? isSameImage(localImage, remoteImage) : remoteImage) continue
    const tryPull = async () => {
      progress.update(`pulling ${name} on that host`)
      return remote.pullImage(name, { signal }).then(
        () => true,
        () => false,
      )
    }
    // A registry may have a different image under the name of a locally built one.
    const mayPull = localImage ? pull === 'always' : pull !== 'never'
    if (mayPull && (await tryPull())) continue
    signal.throwIfAborted()
    // An image that is neither local nor pullable is left to the node, which reports it and
    // retries.
    if (localImage) missing.push({ name, image: localImage })
  }
  return missing
}

/**
 * Identifies the images of a node and its children, to detect changes: by fingerprint if local,
 * else by name.
 */
export const imageFingerprints = async (
  node: LocalImage,
  children: readonly Pick<ChildSettings, 'image'>[],
  local: Pick<Docker, 'inspectImage'>,
): Promise<string[]> => {
  const childFingerprints = children.map(async ({ image }) => {
    const localImage = await local.inspectImage(image)
    return localImage ? imageFingerprint(localImage) : image
  })
  return [imageFingerprint(node.image), ...(await Promise.all(childFingerprints))]
}
