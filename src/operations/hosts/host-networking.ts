// What carries a host's traffic, and therefore outlives its node: the router, the port forwarders,
// and the Docker networks. It is removed only with the host.

import type { ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import { LABEL } from '../../runtime/labels.ts'
import { isAttached } from '../../runtime/networks/plan-networks.ts'
import { findForwarders } from '../../runtime/ports/forwarder-container.ts'
import { HOST_NETWORK_LABEL } from '../../runtime/replicas/host-network.ts'
import { listNetworkHelpers, removeNetworkHelpers } from '../../runtime/replicas/stop-host.ts'
import type { OperationContext } from '../context.ts'
import { removeNetwork } from './remove-network.ts'

/** The node must be gone, or it would create them again. */
export const removeHostNetworking = async (
  docker: Docker,
  err: OperationContext['err'],
): Promise<void> => {
  await removeNetworkHelpers(docker)
  for (const network of await listNetworks(docker)) await removeNetwork(docker, network, err)
}

export const hasHostNetworking = async (docker: Docker): Promise<boolean> =>
  (await Promise.all([listNetworkHelpers(docker), listNetworks(docker)])).flat().length > 0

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
    findForwarders(containers).some(({ service }) => !service.startsWith(`${removedProject}/`))
  )
}

/** Those of projects come last: they tell a repeated `down` that it has not finished. */
const listNetworks = async (docker: Docker) => [
  ...(await docker.listNetworks({ labels: [HOST_NETWORK_LABEL] })),
  ...(await docker.listNetworks({ labels: [LABEL.network] })),
]
