import type { Docker } from '../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../drivers/docker/container-types.ts'
import { LABEL } from '../labels.ts'
import { isUp, toObservedContainer } from '../observed-container.ts'
import { removePublishedPorts } from '../ports/remove-ports.ts'
import { DEFAULT_GRACE_S, ignoreNotFound } from '../remove-container.ts'
import { inspectReplicas } from './observe-engine.ts'

/** The values of `LABEL.helper`. */
const NETWORK_HELPERS = ['ports', 'tunnel', 'router']

/** The containers that carry a host's traffic. */
export const listNetworkHelpers = async (docker: Docker): Promise<ContainerSummary[]> =>
  (await docker.listContainers({ all: true, labels: [LABEL.helper] })).filter(({ Labels }) =>
    NETWORK_HELPERS.includes(Labels[LABEL.helper] ?? ''),
  )

/** No node may act as the host meanwhile, or it would create them again. */
export const removeNetworkHelpers = async (docker: Docker): Promise<void> => {
  await removePublishedPorts(docker)
  // One at a time, because Docker 20.10 miscounts containers that leave a network at once.
  for (const { Id } of await listNetworkHelpers(docker)) {
    await ignoreNotFound(docker.removeContainer(Id, { force: true, volumes: true }))
  }
}

/** Ends a host's traffic, then stops its replicas. Their containers and data stay. */
export const stopHostContainers = async (docker: Docker): Promise<void> => {
  await removeNetworkHelpers(docker)
  const replicas = (await inspectReplicas(docker)).map(toObservedContainer).filter(isUp)
  await Promise.all(
    replicas.map(({ id, stopTimeoutS: timeoutS = DEFAULT_GRACE_S }) =>
      ignoreNotFound(docker.stopContainer(id, { timeoutS })),
    ),
  )
}
