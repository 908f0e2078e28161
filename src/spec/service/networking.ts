// How a service is connected: its networks, its published ports and the namespaces that it shares.
// This is part of the stored spec, so its field names are fixed.
import * as v from 'valibot'
import { addressAt, isAddress, isCidr, offsetIn, rangeSize } from '../../lib/ip.ts'
import {
  dictionary,
  FiniteNumberSchema,
  IntegerSchema,
  PortSchema,
  readonlyArray,
  StringListSchema,
} from '../../lib/json-schemas.ts'

// Addresses and names end up in the router's configuration files, so hosts check their form.
export const Ipv4Schema = v.pipe(
  v.string(),
  v.check((text) => isAddress(text, 4)),
)
export const Ipv6Schema = v.pipe(
  v.string(),
  v.check((text) => isAddress(text, 6)),
)
export const CidrSchema = v.pipe(
  v.string(),
  v.check((text) => isCidr(text)),
)

const IpamConfigSchema = v.object({
  subnet: v.optional(CidrSchema),
  ip_range: v.optional(CidrSchema),
  gateway: v.optional(v.union([Ipv4Schema, Ipv6Schema])),
  aux_addresses: v.optional(dictionary(v.union([Ipv4Schema, Ipv6Schema]))),
})

export const NetworkDefinitionSchema = v.object({
  /** Docker's name, such as `shop_default`. */
  name: v.string(),
  /**
   * - `cluster`: Serfnode assigns its addresses, and routes it between hosts.
   * - `host`: it exists on one host, with Docker's addresses and aliases. It pins its services.
   */
  scope: v.picklist(['cluster', 'host']),
  /** The file only refers to it. In cluster scope, another project has defined it. */
  external: v.boolean(),
  driver: v.string(),
  internal: v.boolean(),
  attachable: v.optional(v.boolean()),
  enable_ipv4: v.optional(v.boolean()),
  enable_ipv6: v.optional(v.boolean()),
  /** Includes Compose's own labels. */
  labels: dictionary(v.string()),
  options: dictionary(v.string()),
  ipam: v.optional(
    v.object({
      driver: v.optional(v.string()),
      options: v.optional(dictionary(v.string())),
      config: readonlyArray(IpamConfigSchema),
    }),
  ),
  /** `x-serfnode.subnet_pool`: the range from which it gets a subnet if `ipam` has none. */
  subnet_pool: v.optional(CidrSchema),
})

export type NetworkDefinition = v.InferOutput<typeof NetworkDefinitionSchema>

const NetworkAttachmentSchema = v.object({
  network: NetworkDefinitionSchema,
  /** The project's `default` network, on which `SERVICE.PROJECT.serf` reaches the service. */
  is_default: v.boolean(),
  /** As in the file, so without the service's own name. They need not be valid DNS names. */
  aliases: StringListSchema,
  ipv4_address: v.optional(Ipv4Schema),
  ipv6_address: v.optional(Ipv6Schema),
  mac_address: v.optional(v.string()),
  link_local_ips: v.optional(StringListSchema),
  driver_opts: v.optional(dictionary(v.string())),
  gw_priority: v.optional(IntegerSchema),
  interface_name: v.optional(v.string()),
})

export type NetworkAttachment = v.InferOutput<typeof NetworkAttachmentSchema>

export const hasFixedAddress = ({
  ipv4_address,
  ipv6_address,
}: Pick<NetworkAttachment, 'ipv4_address' | 'ipv6_address'>): boolean =>
  ipv4_address !== undefined || ipv6_address !== undefined

/** A network keeps its subnet when the pool changes, so the pool does not concern a container. */
export const withoutSubnetPool = ({
  network: { subnet_pool: _, ...network },
  ...attachment
}: NetworkAttachment): NetworkAttachment => ({ ...attachment, network })

export const PublishedPortSchema = v.object({
  target: PortSchema,
  protocol: v.picklist(['tcp', 'udp', 'sctp']),
  /** One port, or a range to pick one from. If absent, any free port. */
  published: v.optional(v.pipe(v.string(), v.regex(/^\d{1,5}(-\d{1,5})?$/))),
  /** `host_ip`. */
  address: v.optional(v.union([Ipv4Schema, Ipv6Schema])),
})

export type PublishedPort = v.InferOutput<typeof PublishedPortSchema>

export const ServiceNetworkingSchema = v.object({
  /** The primary network comes first. Empty with a `network_mode`. */
  attachments: readonlyArray(NetworkAttachmentSchema),
  /**
   * What the service's name resolves to.
   * - `direct`: its address, which replica 1 holds. Any further replicas are listed beside it.
   * - `virtual`: its address, which the router balances over the replicas.
   * - `dnsrr`: the addresses of the replicas.
   */
  addressing: v.picklist(['direct', 'virtual', 'dnsrr']),
  /** Empty without a cluster network that is not internal: see `host.PortBindings` then. */
  ports: readonlyArray(PublishedPortSchema),
  /** Names that only this service has for other services of its project. */
  links: readonlyArray(v.object({ service: v.string(), alias: v.string() })),
  /** The same for containers outside the project, by container name. */
  external_links: v.optional(readonlyArray(v.object({ container: v.string(), alias: v.string() }))),
  /** `service:NAME` in `network_mode`, `pid` and `ipc`: the services whose namespaces it joins. */
  namespaces: v.optional(
    v.object({
      network: v.optional(v.string()),
      pid: v.optional(v.string()),
      ipc: v.optional(v.string()),
    }),
  ),
})

export type ServiceNetworking = v.InferOutput<typeof ServiceNetworkingSchema>

/** The attachments to networks that span the cluster. */
export const routedAttachments = (networking?: ServiceNetworking): NetworkAttachment[] =>
  networking?.attachments.filter(({ network }) => network.scope === 'cluster') ?? []

export const isOnlyInternal = (networking?: ServiceNetworking): boolean =>
  networking?.attachments.every(({ network }) => network.internal) ?? false

// How the subnet of a cluster network is divided. It is stored, and the same on all hosts.

/** The prefix lengths that the IPv4 subnet of a cluster network can have. */
export const IPV4_PREFIX_LIMITS = { min: 8, max: 29 }

/**
 * The addresses and ranges named here are local: each host has its own gateway, router and so on
 * at the same address. The rest of the subnet is for services and for the hosts' slices.
 */
export const NetworkLayoutSchema = v.object({
  /** Unix ms. Of two layouts that conflict, the older one stays. */
  createdAt: FiniteNumberSchema,
  subnet: CidrSchema,
  gateway: Ipv4Schema,
  router: Ipv4Schema,
  /** Docker's `IPRange`, for containers that users connect themselves. */
  dockerRange: CidrSchema,
  /** The addresses of roles and of other projects' services. Absent if the subnet is too small. */
  exportRange: v.optional(CidrSchema),
  ipv6: v.optional(v.object({ subnet: CidrSchema, gateway: Ipv6Schema })),
})

export type NetworkLayout = v.InferOutput<typeof NetworkLayoutSchema>

export const InterfaceAddressesSchema = v.object({ ipv4: Ipv4Schema, ipv6: v.optional(Ipv6Schema) })

export type InterfaceAddresses = v.InferOutput<typeof InterfaceAddressesSchema>

/**
 * Adds the IPv6 address that belongs to an IPv4 address. These lie at the end of the IPv6 subnet,
 * away from the addresses that Docker and users choose.
 */
export const withIpv6 = ({ subnet, ipv6 }: NetworkLayout, ipv4: string): InterfaceAddresses => ({
  ipv4,
  ...(ipv6 && { ipv6: addressAt(ipv6.subnet, offsetIn(subnet, ipv4) - rangeSize(subnet)) }),
})
