import type { Docker } from './client.ts'
import type { ContainerInspect } from './container-types.ts'
import { isDockerError } from './errors.ts'

/** The container of this id or name; undefined when there is none. */
export const inspectIfExists = async (
  docker: Pick<Docker, 'inspectContainer'>,
  id: string,
): Promise<ContainerInspect | undefined> => {
  try {
    return await docker.inspectContainer(id)
  } catch (error) {
    if (isDockerError(error, 'not-found')) return undefined
    throw error
  }
}
