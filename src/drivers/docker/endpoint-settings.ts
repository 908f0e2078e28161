// A container's settings on one network, for a create request and for `connectNetwork`.
import type { ContainerCreate, EndpointSettings } from './container-types.ts'
import type { EngineConnection } from './transport/connection.ts'

export type EndpointOptions = {
  address?: string | undefined
  address6?: string | undefined
  linkLocalAddresses?: readonly string[] | undefined
  /** Extra DNS names on the network. */
  aliases?: readonly string[] | undefined
  /** `CONTAINER:ALIAS`. */
  links?: readonly string[] | undefined
  /** Before API 1.44 it takes effect only on the network with which the container is created. */
  macAddress?: string | undefined
  driverOptions?: Readonly<Record<string, string>> | undefined
  /** The network with the highest one gets the default route. Ignored before API 1.48. */
  gatewayPriority?: number | undefined
}

/** Docker 25 moved the MAC address from the container to its endpoints. */
const ENDPOINT_MAC_API_MINOR = 44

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

/** Repeats the MAC address of the first network where an older engine looks for it. */
export const placeMacAddress = async (
  engine: Pick<EngineConnection, 'apiVersion'>,
  body: ContainerCreate,
): Promise<ContainerCreate> => {
  const MacAddress = Object.values(body.NetworkingConfig?.EndpointsConfig ?? {})[0]?.MacAddress
  if (!MacAddress) return body
  const minor = Number((await engine.apiVersion()).split('.')[1])
  return minor < ENDPOINT_MAC_API_MINOR ? { ...body, MacAddress } : body
}
