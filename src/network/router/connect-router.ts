import { hasCause } from '../../drivers/docker/causes.ts'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { describeError } from '../../lib/errors.ts'
import type { RouterConfig, RouterNetwork } from './router-config.ts'

export type ConnectRouterDocker = Pick<Docker, 'connectNetwork' | 'disconnectNetwork'>

type Connected = {
  /** Without the `dockerId` of the networks that could not be connected. */
  config: RouterConfig
  problems: string[]
}

/** Leaves the router on its uplink and the configured networks. One failure does not stop the rest. */
export const connectRouter = async (
  docker: ConnectRouterDocker,
  router: ContainerInspect,
  uplinkNetwork: string,
  config: RouterConfig,
): Promise<Connected> => {
  const problems: string[] = []
  const failed = new Set<RouterNetwork>()
  const endpoints = Object.entries(router.NetworkSettings.Networks)
  const isConnected = ({ name, dockerId, address }: RouterNetwork): boolean => {
    const { NetworkID, IPAddress } = router.NetworkSettings.Networks[name] ?? {}
    // Podman reports the name as the id.
    return (NetworkID === dockerId || NetworkID === name) && IPAddress === address.ipv4
  }
  const wanted = config.networks.filter(({ dockerId }) => dockerId !== undefined)
  const kept = new Set([uplinkNetwork, ...wanted.filter(isConnected).map(({ name }) => name)])

  const disconnect = (id: string): Promise<void> =>
    docker.disconnectNetwork(id, router.Id).catch((error) => {
      if (!isDisconnected(error)) problems.push(describeError(error))
    })

  const connect = async (network: RouterNetwork): Promise<void> => {
    const { name, dockerId = name, address } = network
    try {
      const addresses = { address: address.ipv4, address6: address.ipv6 }
      await docker.connectNetwork(dockerId, router.Id, addresses)
    } catch (error) {
      failed.add(network)
      problems.push(`the router cannot join the network ${name}: ${describeError(error)}`)
    }
  }

  // This comes first, because a new network may have the subnet of an old one.
  await Promise.all(
    endpoints
      .filter(([name]) => !kept.has(name))
      .map(([name, { NetworkID }]) => disconnect(NetworkID || name)),
  )
  await Promise.all(wanted.filter(({ name }) => !kept.has(name)).map(connect))

  if (failed.size === 0) return { config, problems }
  const networks = config.networks.map((network) => {
    const { dockerId: _, ...detached } = network
    return failed.has(network) ? detached : network
  })
  return { config: { ...config, networks }, problems }
}

/** After a failed connect, Docker lists the network although the container is not on it. */
const isDisconnected = (error: unknown): boolean =>
  isDockerError(error, 'not-found') || hasCause(error, 'not-connected')
