// Checks the network fields of stored records, whose text ends up in the router's rules and zones.
// An invalid item is left out and the rest of its record stays: a host must not vanish, and lose
// its replicas, over one address.
import * as v from 'valibot'
import { contains, isCidr, normalizeIp, prefixLength } from '../../lib/ip.ts'
import { dictionary, FiniteNumberSchema, isJsonObject, PortSchema } from '../../lib/json-schemas.ts'
import {
  CidrSchema,
  InterfaceAddressesSchema,
  IPV4_PREFIX_LIMITS,
  Ipv4Schema,
  NetworkDefinitionSchema,
  NetworkLayoutSchema,
} from '../../spec/service/networking.ts'
import { isServiceKey } from '../../spec/service/schema.ts'
import { subnetConfig } from './definition.ts'
import { checkIpam } from './layout.ts'
import { IPV6_EXTRA_BITS } from './subnets.ts'

type Fields = Readonly<Record<string, unknown>>

export const NETWORK_NAME_PATTERN = /^[a-zA-Z0-9][\w.-]{0,254}$/

const MembershipSchema = v.object({
  definition: NetworkDefinitionSchema,
  layout: NetworkLayoutSchema,
  revision: v.optional(FiniteNumberSchema),
  address: InterfaceAddressesSchema,
  assignedAt: FiniteNumberSchema,
})

const SliceSchema = v.object({
  subnet: CidrSchema,
  createdAt: FiniteNumberSchema,
  transit: Ipv4Schema,
  addresses: v.array(Ipv4Schema),
})

const EndpointSchema = v.object({
  id: v.pipe(v.string(), v.regex(/^[\x21-\x7e]{1,512}$/)),
  service: v.pipe(v.string(), v.check(isServiceKey)),
  names: v.array(v.unknown()),
  oneOff: v.optional(v.object({ usesAliases: v.boolean() })),
  state: v.picklist(['reserved', 'running', 'ready', 'draining']),
  drain: v.optional(v.object({ id: v.string(), isSlow: v.optional(v.boolean()) })),
  addresses: dictionary(InterfaceAddressesSchema),
})

const ContainerNameSchema = v.pipe(v.string(), v.regex(/^[\w.-]{1,253}$/))

const PrintableSchema = v.pipe(v.string(), v.regex(/^\P{C}{1,2000}$/u))

const DockerNetworkSchema = v.object({ name: PrintableSchema, subnet: CidrSchema })

const TunnelSchema = v.object({
  publicKey: v.pipe(v.string(), v.regex(/^[A-Za-z0-9+/]{43}=$/)),
  port: PortSchema,
})

export const withValidMemberships = ({ networks, ...service }: Fields): Fields => ({
  ...service,
  ...(isJsonObject(networks) && { networks: validEntries(networks, isMembership) }),
})

export const withValidHostNetwork = ({ network, slices, ...host }: Fields): Fields => ({
  ...host,
  ...(isJsonObject(network) && { network: toNetworkFacts(network) }),
  ...(isJsonObject(slices) && { slices: validEntries(slices, (each) => v.is(SliceSchema, each)) }),
})

const toNetworkFacts = (facts: Fields): Fields => {
  const { routes, dockerNetworks, endpoints, tunnel, problems, ...others } = facts
  const { unattendedPeers, silentPeers, unroutedPeers, confirmedDrains, lacksRouter, ...rest } =
    others
  return {
    ...rest,
    ...(Array.isArray(routes) && { routes: validItems(routes, CidrSchema) }),
    ...(Array.isArray(dockerNetworks) && {
      dockerNetworks: validItems(dockerNetworks, DockerNetworkSchema),
    }),
    endpoints: validItems(endpoints, EndpointSchema).map((endpoint) => ({
      ...endpoint,
      names: validItems(endpoint.names, ContainerNameSchema),
    })),
    ...(v.is(TunnelSchema, tunnel) && { tunnel }),
    ...(Array.isArray(unattendedPeers) && {
      unattendedPeers: validItems(unattendedPeers, v.string()),
    }),
    ...(Array.isArray(silentPeers) && { silentPeers: validItems(silentPeers, v.string()) }),
    ...(Array.isArray(unroutedPeers) && { unroutedPeers: validItems(unroutedPeers, v.string()) }),
    ...(Array.isArray(confirmedDrains) && {
      confirmedDrains: validItems(confirmedDrains, v.string()),
    }),
    ...(lacksRouter === true && { lacksRouter }),
    problems: validItems(problems, PrintableSchema),
  }
}

const validItems = <Schema extends v.GenericSchema>(list: unknown, schema: Schema) =>
  (Array.isArray(list) ? list : []).filter((item): item is v.InferInput<Schema> =>
    v.is(schema, item),
  )

const validEntries = (map: Fields, isValid: (value: unknown, name: string) => boolean): Fields =>
  Object.fromEntries(
    Object.entries(map).filter(
      ([name, value]) => NETWORK_NAME_PATTERN.test(name) && isValid(value, name),
    ),
  )

/** Beyond its form, the parts must fit together, or the arithmetic on them would go astray. */
const isMembership = (value: unknown, name: string): boolean => {
  if (!v.is(MembershipSchema, value)) return false
  const { definition, layout } = value
  const { subnet, gateway, router, dockerRange, exportRange = router, ipv6 } = layout
  const length = prefixLength(subnet)
  const fitsIpv6 =
    !ipv6 ||
    (contains(ipv6.subnet, ipv6.gateway) && prefixLength(ipv6.subnet) <= length + IPV6_EXTRA_BITS)
  return (
    definition.name === name &&
    !checkIpam(definition) &&
    isCidr(subnet, 4) &&
    subnet === (subnetConfig(definition, 4)?.subnet ?? normalizeIp(subnet)) &&
    length >= IPV4_PREFIX_LIMITS.min &&
    length <= IPV4_PREFIX_LIMITS.max &&
    [gateway, router, dockerRange, exportRange].every((part) => contains(subnet, part)) &&
    fitsIpv6
  )
}
