// A container's settings on one network, for a create request and for `connectNetwork`.
import type { ContainerCreate, EndpointSettings } from './container-types.ts'
import { DockerError } from './errors.ts'
import type { EngineConnection } from './transport/connection.ts'

export type EndpointOptions = {
  address?: string | undefined
  address6?: string | undefined
  linkLocalAddresses?: readonly string[] | undefined
  /** Extra DNS names on the network. */
  aliases?: readonly string[] | undefined
  /** `CONTAINER:ALIAS`. */
  links?: readonly string[] | undefined
  /** Before API 1.44 it is possible only on the network with which the container is created. */
  macAddress?: string | undefined
  driverOptions?: Readonly<Record<string, string>> | undefined
  /** The network with the highest one gets the default route. Ignored before API 1.48. */
  gatewayPriority?: number | undefined
}

/** Docker 25 moved the MAC address from the container to its endpoints. */
const ENDPOINT_MAC_API_MINOR = 44
const INTERFACE_NAME_API_MINOR = 48

export const INTERFACE_NAME_OPTION = 'com.docker.network.endpoint.ifname'

export const toEndpointSettings = (options: EndpointOptions): EndpointSettings => {
  const { address, address6, linkLocalAddresses, aliases, links } = options
  const { macAddress, driverOptions, gatewayPriority } = options
  const IPAMConfig = {
    ...(address && { IPv4Address: address }),
    ...(address6 && { IPv6Address: address6 }),
    ...(linkLocalAddresses && { LinkLocalIPs: [...linkLocalAddresses] }),
  }
  return {
    ...(Object.keys(IPAMConfig).length > 0 && { IPAMConfig }),
    ...(aliases && { Aliases: [...aliases] }),
    ...(links && { Links: [...links] }),
    ...(macAddress && { MacAddress: macAddress }),
    ...(driverOptions && { DriverOpts: { ...driverOptions } }),
    ...(gatewayPriority !== undefined && { GwPriority: gatewayPriority }),
  }
}

/** Checks the first network's settings, and repeats its MAC address where an older engine looks. */
export const prepareEndpoint = async (
  engine: Pick<EngineConnection, 'apiVersion'>,
  operation: string,
  body: ContainerCreate,
): Promise<ContainerCreate> => {
  const [{ MacAddress, DriverOpts } = {}] = Object.values(
    body.NetworkingConfig?.EndpointsConfig ?? {},
  )
  await checkInterfaceName(engine, operation, DriverOpts)
  const isOnContainer = MacAddress && (await apiMinor(engine)) < ENDPOINT_MAC_API_MINOR
  return isOnContainer ? { ...body, MacAddress } : body
}

/** Rejects if the engine would ignore one of the settings for a further network. */
export const checkConnection = async (
  engine: Pick<EngineConnection, 'apiVersion' | 'isPodman'>,
  operation: string,
  { macAddress, driverOptions }: EndpointOptions,
): Promise<void> => {
  await checkInterfaceName(engine, operation, driverOptions)
  if (!macAddress || (await engine.isPodman())) return
  if ((await apiMinor(engine)) >= ENDPOINT_MAC_API_MINOR) return
  throw new DockerError(
    'bad-request',
    `${operation}: before Docker 25, only the first network of a container can have a mac_address; give this network the highest priority`,
  )
}

const checkInterfaceName = async (
  engine: Pick<EngineConnection, 'apiVersion'>,
  operation: string,
  driverOptions: EndpointOptions['driverOptions'] | null,
): Promise<void> => {
  if (!driverOptions?.[INTERFACE_NAME_OPTION]) return
  if ((await apiMinor(engine)) >= INTERFACE_NAME_API_MINOR) return
  throw new DockerError(
    'bad-request',
    `${operation}: interface_name needs Docker 28 or later; remove it, or upgrade the engine`,
  )
}

const apiMinor = async (engine: Pick<EngineConnection, 'apiVersion'>): Promise<number> =>
  Number((await engine.apiVersion()).split('.')[1])
