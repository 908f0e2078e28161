// Reads what a network's definition says about its addresses and its owner.
import { isDeepStrictEqual } from 'node:util'
import { type IpFamily, ipFamily, normalizeIp } from '../../lib/ip.ts'
import type { NetworkDefinition } from '../../spec/service/networking.ts'

/** The entry of `ipam.config` for one family, in canonical spelling. */
export type SubnetConfig = {
  subnet: string
  ipRange: string | undefined
  gateway: string | undefined
  auxAddresses: readonly string[]
}

const COMPOSE_LABEL_PREFIX = 'com.docker.compose.'

/** Undefined if the file leaves the subnet to us. */
export const subnetConfig = (
  { ipam }: NetworkDefinition,
  family: IpFamily,
): SubnetConfig | undefined => {
  const config = ipam?.config.find(({ subnet }) => subnet && ipFamily(subnet) === family)
  if (!config?.subnet) return undefined
  return {
    subnet: normalizeIp(config.subnet),
    ipRange: config.ip_range && normalizeIp(config.ip_range),
    gateway: config.gateway && normalizeIp(config.gateway),
    auxAddresses: Object.values(config.aux_addresses ?? {}).map(normalizeIp),
  }
}

/** The project whose file defines the network. */
export const owningProject = ({ labels }: NetworkDefinition): string | undefined =>
  labels[`${COMPOSE_LABEL_PREFIX}project`]

/** Whether users would see no difference between the two networks. */
export const isSameNetwork = (a: NetworkDefinition, b: NetworkDefinition): boolean =>
  isDeepStrictEqual(toSettings(a), toSettings(b))

const toSettings = (definition: NetworkDefinition) => ({
  driver: definition.driver,
  internal: definition.internal,
  attachable: definition.attachable === true,
  hasIpv6: definition.enable_ipv6 === true,
  options: definition.options,
  labels: Object.fromEntries(
    Object.entries(definition.labels).filter(([name]) => !name.startsWith(COMPOSE_LABEL_PREFIX)),
  ),
  subnets: [subnetConfig(definition, 4), subnetConfig(definition, 6)],
})

/** The setting that gives the network another subnet, for messages. */
export const subnetSetting = (definition: NetworkDefinition, family: IpFamily): string =>
  subnetConfig(definition, family) || family === 6 ? 'ipam.config.subnet' : 'x-serfnode.subnet_pool'

/** Reads a map by network name. A network may be called `constructor`. */
export const byName = <Value>(
  map: Readonly<Record<string, Value>> | undefined,
  name: string,
): Value | undefined => (map && Object.hasOwn(map, name) ? map[name] : undefined)
