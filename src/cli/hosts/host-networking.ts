// What carries a host's traffic, and therefore outlives its node: the router, the holders of ports,
// and the Docker networks. It is removed only with the host.

import type { ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import { LABEL } from '../../runtime/labels.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'
import { findHolders } from '../../runtime/ports/holder-container.ts'
import { removePublishedPorts } from '../../runtime/ports/remove-ports.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { HOST_NETWORK_LABEL } from '../../runtime/replicas/host-network.ts'
import type { CommandContext } from '../command.ts'
import { removeNetwork } from './remove-network.ts'

/** The values of `LABEL.helper`. */
const HELPERS = ['ports', 'tunnel', 'router']

/** The node must be gone, or it would create them again. */
export const removeHostNetworking = async (
  docker: Docker,
  err: CommandContext['err'],
): Promise<void> => {
  await removePublishedPorts(docker)
  // One at a time, because Docker 20.10 miscounts containers that leave a network at once.
  for (const { Id } of await listHelpers(docker)) {
    await ignoreNotFound(docker.removeContainer(Id, { force: true, volumes: true }))
  }
  for (const network of await listNetworks(docker)) await removeNetwork(docker, network, err)
}

export const hasHostNetworking = async (docker: Docker): Promise<boolean> =>
  (await Promise.all([listHelpers(docker), listNetworks(docker)])).flat().length > 0

/** Another project may have only its published ports on this host, and its replicas on others. */
export const needsHostNetworking = async (
  docker: Pick<Docker, 'listContainers'>,
  removedProject: string,
): Promise<boolean> => {
  const containers = await docker.listContainers({ all: true })
  const isUser = (container: ContainerSummary): boolean =>
    LABEL.replica in container.Labels || (LABEL.oneOff in container.Labels && isAttached(container))
  return (
    containers.some(isUser) ||
    findHolders(containers).some(({ service }) => !service.startsWith(`${removedProject}/`))
  )
}

const listHelpers = async (docker: Docker): Promise<ContainerSummary[]> =>
  (await docker.listContainers({ all: true, labels: [LABEL.helper] })).filter(({ Labels }) =>
    HELPERS.includes(Labels[LABEL.helper] ?? ''),
  )

const listNetworks = async (docker: Docker) => [
  ...(await docker.listNetworks({ labels: [LABEL.network] })),
  ...(await docker.listNetworks({ labels: [HOST_NETWORK_LABEL] })),
]
