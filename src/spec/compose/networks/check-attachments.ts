// Checks how the services join their networks: mostly, that each can have its fixed address.
import { addressAt, contains, ipFamily, isAddress, isCidr, normalizeIp } from '../../../lib/ip.ts'
import type {
  ComposeNetwork,
  ComposeNetworkAttachment,
  ComposeProject,
  ComposeService,
} from '../model.ts'
import { type Finding, findIf, under } from '../parse/context.ts'
import { replicaCount } from '../placement.ts'
import { poolsOf } from './check-subnets.ts'

type Attachment = {
  name: string
  service: ComposeService
  key: string
  network: ComposeNetwork
  options: ComposeNetworkAttachment
}

const FAMILIES = { ipv4_address: 4, ipv6_address: 6 } as const

type AddressKey = keyof typeof FAMILIES

export const findAttachmentProblems = ({ services, networks }: ComposeProject): Finding[] => {
  const attachments = Object.entries(services).flatMap(([name, service]) =>
    Object.entries(service.networks ?? {}).flatMap(([key, options]) => {
      const network = networks?.[key]
      return network ? { name, service, key, network, options: options ?? {} } : []
    }),
  )
  return attachments.flatMap((attachment, position) => {
    const { name, key, network, options } = attachment
    const earlier = attachments
      .slice(0, position)
      .filter((other) => other.network.name === network.name)
    const twin = earlier.find((other) => other.name === name)
    return under(
      ['services', name, 'networks', key],
      [
        ...findIf(twin, [], `${twin?.key} is the network ${network.name}, too; keep one`),
        ...(['ipv4_address', 'ipv6_address'] as const).flatMap((field) => {
          const message = checkFixedAddress(attachment, field, earlier)
          return message ? { path: [field], message } : []
        }),
        ...checkMacAddress(options),
        ...checkAddresses('link_local_ips', options.link_local_ips),
      ],
    )
  })
}

export const checkMacAddress = ({ mac_address: mac }: { mac_address?: string }): Finding[] =>
  findIf(
    mac !== undefined &&
      !/^[\da-f]{2}([:-][\da-f]{2}){5}$|^[\da-f]{4}(\.[\da-f]{4}){2}$/i.test(mac),
    ['mac_address'],
    `found "${mac}", expected a MAC address such as 02:42:ac:11:00:02`,
  )

/** A link-local address may name its interface, as in `fe80::1%eth0`. */
export const checkAddresses = (key: string, addresses: readonly string[] = []): Finding[] =>
  addresses.flatMap((text, index) =>
    findIf(
      !isAddress(text.replace(/%[\w.-]+$/, '')),
      [key, `${index}`],
      `found "${text}", expected an IP address`,
    ),
  )

const checkFixedAddress = (
  attachment: Attachment,
  field: AddressKey,
  earlier: readonly Attachment[],
): string | undefined => {
  const { service, options } = attachment
  const text = options[field]
  if (text === undefined) return undefined
  if (!isAddress(text, FAMILIES[field]))
    return `found "${text}", expected an IPv${FAMILIES[field]} address`
  const count = replicaCount(service)
  if (count > 1 || service.deploy?.mode === 'global') {
    const replicas = count > 1 ? `${count} replicas` : 'mode: global'
    return `only one container can have ${text}, but the service has ${replicas}; remove the address, and use the service's name`
  }
  const holder = earlier.find((other) => isSameAddress(other.options[field], text))
  if (holder) return `${text} is already the address of ${holder.name}; choose another`
  return checkInSubnet(attachment, text)
}

/** Only the engine knows the subnets of an external network, or of another IPAM driver. */
const checkInSubnet = ({ key, network }: Attachment, address: string): string | undefined => {
  const family = ipFamily(address)
  if (network.external || (network.ipam?.driver ?? 'default') !== 'default') return undefined
  const pools = poolsOf(network).flatMap(({ subnet, ...pool }) =>
    subnet ? { ...pool, subnet } : [],
  )
  // A malformed subnet has its own finding.
  if (pools.some(({ subnet }) => !isCidr(subnet))) return undefined
  const subnets = pools.map(({ subnet }) => subnet).filter((subnet) => ipFamily(subnet) === family)
  if (subnets.length === 0)
    return `a fixed address needs an IPv${family} subnet; add one to networks.${key}.ipam.config`
  const pool = pools.find(({ subnet }) => contains(subnet, address))
  if (!pool) return `${address} is outside ${subnets.join(' and ')}, the subnet of ${key}`
  const { subnet, ip_range = '', gateway, aux_addresses = {} } = pool
  const reserved = [
    ['the address', addressAt(subnet, 0)],
    ['the broadcast address', family === 4 ? addressAt(subnet, -1) : undefined],
    ['the gateway', gateway ?? defaultGateway(subnet, ip_range)],
    ...Object.values(aux_addresses).map((aux) => ['one of the aux_addresses', aux]),
  ]
  const [role] = reserved.find(([, other]) => isSameAddress(other, address)) ?? []
  return role && `${address} is ${role} of the network ${key}; choose another`
}

/** Docker takes the first usable address of `ip_range`, or of the subnet. */
const defaultGateway = (subnet: string, range: string): string =>
  isCidr(range) && addressAt(range, 0) !== addressAt(subnet, 0)
    ? addressAt(range, 0)
    : addressAt(subnet, 1)

const isSameAddress = (text: string | undefined, address: string): boolean =>
  text !== undefined && isAddress(text) && normalizeIp(text) === normalizeIp(address)
