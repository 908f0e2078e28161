import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import type { ChildSettings } from '../../spec/types.ts'
import type { RuntimeDocker } from '../docker.ts'
import { TaskError } from '../errors.ts'

/**
 * Makes sure that the image is present, and resolves to a warning if the local one could not be
 * refreshed. Rejects with TaskError `image`, or with the Docker error if the engine is unreachable.
 */
export const ensureImage = async (
  docker: Pick<RuntimeDocker, 'inspectImage' | 'pullImage'>,
  { image, pull }: Pick<ChildSettings, 'image' | 'pull'>,
  { signal, onPull }: { signal: AbortSignal; onPull: () => void },
): Promise<string | undefined> => {
  if (pull !== 'always' && (await docker.inspectImage(image))) return undefined
  if (pull === 'never') {
    const hint = 'pull is "never": get the image with docker build or docker pull'
    throw new TaskError('image', `image ${image} is missing (${hint})`)
  }
  onPull()
  try {
    await docker.pullImage(image, { signal })
    return undefined
  } catch (cause) {
    if (signal.aborted || isDockerError(cause, 'unreachable')) throw cause
    if (pull === 'always' && (await docker.inspectImage(image))) return staleImageWarning(cause)
    throw new TaskError('image', `image ${image} is missing`, { cause })
  }
}

export const staleImageWarning = (pullError: unknown): string =>
  `uses the local image: ${describeError(pullError)}`
