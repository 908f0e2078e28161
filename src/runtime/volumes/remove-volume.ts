import { isDockerError } from '../../drivers/docker/errors.ts'
import type { RuntimeDocker } from '../docker.ts'

/** Resolves to whether the volume was removed. One that is in use stays. */
export const removeVolumeIfFree = async (
  docker: Pick<RuntimeDocker, 'removeVolume'>,
  name: string,
): Promise<boolean> => {
  try {
    await docker.removeVolume(name)
    return true
  } catch (error) {
    if (isDockerError(error, 'conflict') || isDockerError(error, 'not-found')) return false
    throw error
  }
}
