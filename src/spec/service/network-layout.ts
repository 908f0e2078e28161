// How the subnet of a cluster network is divided. It is stored, and the same on all hosts.
import * as v from 'valibot'
import { addressAt, offsetIn, rangeSize } from '../../lib/ip.ts'
import { FiniteNumberSchema } from '../../lib/json-schemas.ts'
import { CidrSchema, Ipv4Schema, Ipv6Schema } from './networking.ts'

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
