import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'

export type ProbeDocker = Pick<Docker, 'stats' | 'version' | 'inspectContainer'>

/**
 * Rejects if the engine fails two different calls in a row. `containerId` names a running container.
 *
 * dockerd answers pings, lists and inspections from its own memory, also while its containerd hangs.
 * A sample of `stats` is the cheapest call that needs both. `version` does too, but starts programs.
 */
export const probeEngine = async (
  docker: ProbeDocker,
  { containerId, hasContainerd }: { containerId: string; hasContainerd: boolean },
): Promise<void> => {
  try {
    await (hasContainerd ? docker.stats(containerId) : docker.inspectContainer(containerId))
  } catch (error) {
    // An engine without cgroups refuses every sample, and should not start programs each time.
    const isRefused = hasContainerd && !isDockerError(error, 'timeout')
    await (isRefused ? docker.inspectContainer(containerId) : docker.version())
  }
}
