import type { Docker, ImageInspect } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { matchesPlatform } from '../../drivers/docker/platform.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { recordWork } from '../../lib/terminal/resource-change.ts'
import type { Screen } from '../../lib/terminal/screen.ts'
import type { ImageUse } from './service-images.ts'

type TransferControl = { progress: Progress | undefined; err: Screen; signal: AbortSignal }

const FINAL_LAYER_STEPS = ['Already exists', 'Download complete', 'Pull complete']

/** The image of this name, unless it is for another platform. */
export const inspectUsableImage = async (
  docker: Docker,
  { ref, platform }: Pick<ImageUse, 'ref' | 'platform'>,
): Promise<ImageInspect | undefined> => {
  const image = await docker.inspectImage(ref)
  return image && (platform === undefined || matchesPlatform(image, platform)) ? image : undefined
}

/** Shows the layers of a pull or push only where each message replaces the last. */
export const showLayers =
  (label: string, progress: Progress | undefined) =>
  ({ id, status }: { id?: string; status?: string }): void => {
    if (progress?.rewrites) progress.update([`${label}:`, id, status].filter(Boolean).join(' '))
  }

/** Only these events tell a program whether a pull has fetched anything. */
const recordLayers =
  (ref: string, err: Screen) =>
  ({ id, status: text }: { id?: string; status?: string }): void => {
    // The first message has the tag as its id.
    if (!id || !text || text.startsWith('Pulling from ')) return
    const status = FINAL_LAYER_STEPS.includes(text) ? 'Done' : 'Working'
    err.record?.({ id, parent_id: `Image ${ref}`, status, text })
  }

export const transferError = (operation: string, cause: unknown): CommandError =>
  new CommandError('failed', operation, {
    cause,
    ...(isDockerError(cause, 'denied') && { hint: 'log in first: docker login REGISTRY' }),
  })

export const pullImage = async (
  docker: Docker,
  { service, ref, platform, policy }: ImageUse,
  { progress, err, signal }: TransferControl,
): Promise<void> => {
  progress?.update(`${service}: pulling ${ref}`)
  const onProgress = progress && err.record ? recordLayers(ref, err) : showLayers(service, progress)
  try {
    await recordWork(err, { kind: 'Image', name: ref, action: 'pull' }, () =>
      docker.pullImage(ref, { onProgress, signal, ...(platform && { platform }) }),
    )
  } catch (cause) {
    signal.throwIfAborted()
    throw transferError(`${service}: pull ${ref}`, cause)
  }
  // The period counts from the last tagging, and most engines do not count a pull as one.
  if (policy.type === 'refresh' && !ref.includes('@')) await docker.tagImage(ref, ref)
}
