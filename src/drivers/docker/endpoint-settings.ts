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
  /** Only for a create request. Before API 1.54, Docker drops it from a later connect without a word. */
  macAddress?: string | undefined
  driverOptions?: Readonly<Record<string, string>> | undefined
  /** The network with the highest one gets the default route. Ignored before API 1.48. */
  gatewayPriority?: number | undefined
}

/** Docker 25 moved the MAC address to a container's endpoints, and takes several of them at create. */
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

/** Checks the networks of a create request, and repeats the MAC address where an older engine looks. */
export const prepareEndpoint = async (
  engine: Pick<EngineConnection, 'apiVersion' | 'isPodman'>,
  operation: string,
  body: ContainerCreate,
): Promise<ContainerCreate> => {
  const endpoints = Object.values(body.NetworkingConfig?.EndpointsConfig ?? {})
  for (const { DriverOpts } of endpoints) await checkInterfaceName(engine, operation, DriverOpts)
  const MacAddress = endpoints.find((endpoint) => endpoint.MacAddress)?.MacAddress
  if (!MacAddress || (await apiMinor(engine)) >= ENDPOINT_MAC_API_MINOR) return body
  if (endpoints.length === 1) return { ...body, MacAddress }
  if (await engine.isPodman()) return body
  throw new DockerError(
    'bad-request',
    `${operation}: before Docker 25, only the first network of a container can have a mac_address; give that network the highest priority`,
  )
}

/** Rejects if the engine would ignore the name. */
export const checkInterfaceName = async (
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
