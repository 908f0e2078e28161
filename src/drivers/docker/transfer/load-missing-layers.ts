// Brings an image to an engine without the layers that the engine has already.
import type { Docker, ImageInspect } from '../client.ts'
import { isPodman } from '../engine-features.ts'
import { DockerError } from '../errors.ts'
import { imageFingerprint } from '../image-fingerprint.ts'
import { splitTag } from '../image-ref.ts'
import type { LayerOmission } from './omit-layers.ts'

export type ImageReceiver = Pick<Docker, 'version' | 'listImages' | 'inspectImage' | 'loadImages'>

export type ImageSender = {
  /** As the sender's engine describes it. */
  image: ImageInspect
  /** Images of this repository are the most likely to share its layers. */
  name: string
  /** Its archive: the whole one without `omission`. The signal aborts when it is no longer read. */
  save(omission: LayerOmission | undefined, signal: AbortSignal): Promise<AsyncIterable<Buffer>>
}

/** Each costs a call, which may cross a slow link. */
const MAX_COMPARED_IMAGES = 100

const countCommonLayers = (a: readonly string[], b: readonly string[]): number => {
  const difference = a.findIndex((layer, index) => layer !== b[index])
  return difference < 0 ? a.length : difference
}

/** An engine reuses a layer only on top of the same layers. */
const countHeldLayers = async (
  receiver: ImageReceiver,
  { image, name }: ImageSender,
): Promise<number> => {
  const [repository] = splitTag(name)
  const isRelated = (tags: readonly string[]): number =>
    Number(tags.some((tag) => splitTag(tag)[0].endsWith(repository)))
  const candidates = (await receiver.listImages())
    .sort((a, b) => isRelated(b.RepoTags) - isRelated(a.RepoTags) || b.Created - a.Created)
    .slice(0, MAX_COMPARED_IMAGES)
  let count = 0
  for (const { Id } of candidates) {
    const layers = (await receiver.inspectImage(Id))?.RootFS.Layers ?? []
    count = Math.max(count, countCommonLayers(image.RootFS.Layers, layers))
  }
  return count
}

/**
 * containerd's store accepts an archive without a layer that it has only in another compression.
 * It then describes the image as empty, or leaves it out of its list, and cannot pass it on.
 */
const isComplete = async (receiver: ImageReceiver, loaded: ImageInspect, sent: ImageInspect) =>
  imageFingerprint(loaded) === imageFingerprint(sent) &&
  (await receiver.listImages()).some(({ Id }) => Id === loaded.Id)

const load = async (
  receiver: ImageReceiver,
  sender: ImageSender,
  omission: LayerOmission | undefined,
  signal: AbortSignal,
): Promise<ImageInspect> => {
  const attempt = new AbortController()
  try {
    const archive = await sender.save(omission, AbortSignal.any([signal, attempt.signal]))
    const [ref = sender.image.Id] = await receiver.loadImages(archive, signal)
    const loaded = await receiver.inspectImage(ref)
    if (loaded) return loaded
    throw new DockerError('server', `load image ${sender.name}: the engine has not stored it`)
  } finally {
    attempt.abort()
  }
}

/** Falls back to the whole image if anything goes wrong with a part. Resolves to what was loaded. */
export const loadMissingLayers = async (
  receiver: ImageReceiver,
  sender: ImageSender,
  signal: AbortSignal,
): Promise<ImageInspect> => {
  const count = await countHeldLayers(receiver, sender)
  if (count > 0) {
    const omission = { count, keepsNames: isPodman(await receiver.version()) }
    // If the cause is not the omission, the second attempt reports it.
    const loaded = await load(receiver, sender, omission, signal).catch(() => undefined)
    if (loaded && (await isComplete(receiver, loaded, sender.image))) return loaded
    signal.throwIfAborted()
  }
  return load(receiver, sender, undefined, signal)
}
