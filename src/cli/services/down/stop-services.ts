import { isDockerError } from '../../../drivers/docker/errors.ts'
import { DEFAULT_GRACE_S } from '../../../runtime/remove-container.ts'
import type { CommandContext } from '../../command.ts'
import { connectClusterEngines } from '../containers/cluster-engines.ts'
import { listProjectContainers } from '../containers/project-containers.ts'

const listRunning = async (
  project: string,
  services: readonly string[],
  context: CommandContext,
) => {
  const cluster = await connectClusterEngines(context)
  const containers = await listProjectContainers(cluster, { project, services }, context)
  return containers.filter(({ isUp }) => isUp)
}

/** Stops these services, or all of the project, on all hosts. */
export const stopProjectServices = async (
  project: string,
  services: readonly string[],
  timeoutS: number | undefined,
  context: CommandContext,
): Promise<void> => {
  const stops = (await listRunning(project, services, context)).map(({ docker, containerId }) =>
    docker.stopContainer(containerId, { timeoutS: timeoutS ?? DEFAULT_GRACE_S }),
  )
  await Promise.all(stops)
}

export const killProjectServices = async (
  project: string,
  services: readonly string[],
  context: CommandContext,
): Promise<void> => {
  const kills = (await listRunning(project, services, context)).map(({ docker, containerId }) =>
    docker.killContainer(containerId).catch((error: unknown) => {
      if (!isDockerError(error, 'conflict')) throw error
    }),
  )
  await Promise.all(kills)
}
