// The node replaces Compose's networks with its own. An undo has to create them again.

import type { ContainerInspect, Docker, DockerNetwork } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import type { Journal, JournalEntry } from './journal.ts'

export const restoreNetworks = async (docker: Docker, { networks }: Journal): Promise<void> => {
  const existing = (await docker.listNetworks()).map(({ Name }) => Name)
  for (const network of networks.filter(({ Name }) => !existing.includes(Name))) {
    const options = toCreateOptions(network)
    await docker
      .createNetwork(network.Name, { ...options, ipam: network.IPAM })
      .catch((error: unknown) => {
        if (!isDockerError(error)) throw error
        // The engine may have given the subnet to another network in the meantime.
        return docker.createNetwork(network.Name, options)
      })
  }
}

const toCreateOptions = (network: DockerNetwork) => ({
  driver: network.Driver,
  internal: network.Internal,
  attachable: network.Attachable,
  enableIpv6: network.EnableIPv6,
  labels: network.Labels,
  options: network.Options ?? {},
})

/** A stopped container knows a network by its id, and would not start on a new one of that name. */
export const reconnect = async (
  docker: Docker,
  { Id, NetworkSettings }: ContainerInspect,
  { endpoints }: JournalEntry,
): Promise<void> => {
  for (const [name, endpoint] of Object.entries(endpoints)) {
    const current = NetworkSettings.Networks[name]
    const network = await docker.inspectNetwork(name)
    if (current && (current.NetworkID || network.Id) === network.Id) continue
    if (current) await docker.disconnectNetwork(name, Id)
    await docker.connectNetwork(name, Id, {
      address: endpoint.IPAMConfig?.IPv4Address,
      address6: endpoint.IPAMConfig?.IPv6Address,
      linkLocalAddresses: endpoint.IPAMConfig?.LinkLocalIPs,
      aliases: endpoint.Aliases ?? undefined,
      links: endpoint.Links ?? undefined,
      // While it is stopped, it has one only if the file has set it.
      macAddress: current?.MacAddress,
      driverOptions: endpoint.DriverOpts ?? undefined,
      gatewayPriority: endpoint.GwPriority,
    })
  }
}
