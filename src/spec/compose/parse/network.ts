import { isIP } from 'node:net'
import { isCidr, normalizeIp, prefixLength } from '../../../lib/ip.ts'
import { setOf, stringMap, text } from '../../keys/value-parsers.ts'
import { integer, recordOf, transform } from '../../yaml/combinators.ts'
import { oneOf, parsePort, portNumber } from '../../yaml/scalars.ts'
import { Hint, listOf, scalar, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import type { ComposeNetworkAttachment, ComposePort } from '../model.ts'
import { namesOrMap, orNull, strings, struct, uniqueBy, unlessBlank } from './values.ts'

const PROTOCOLS = ['tcp', 'udp', 'sctp']

/** The first and last port of `80` or `80-89`. */
const parseRange = (range: string, min = 1): [number, number] | undefined => {
  const ends = range.split('-').map((port) => parsePort(port, min))
  const [first, last] = [ends[0], ends.at(-1)]
  const isValid = ends.length <= 2 && first !== undefined && last !== undefined && first <= last
  return isValid ? [first, last] : undefined
}

/** Expands `127.0.0.1:8080-8081:80-81/tcp` to one entry for each port. */
const parseShortPort = (mapping: string): ComposePort[] | Hint | undefined => {
  const [numbers = '', suffix, ...more] = mapping.split('/')
  const protocol = suffix?.toLowerCase() || 'tcp'
  const [containerPorts = '', published = '', ...address] = numbers.split(':').reverse()
  const host_ip = address
    .reverse()
    .join(':')
    .replace(/^\[(.*)\]$/, '$1')
  const targets = parseRange(containerPorts)
  const hostPorts = published === '' ? [0, 0] : parseRange(published, 0)
  if (!targets || !hostPorts || more.length > 0 || !PROTOCOLS.includes(protocol)) return undefined
  if (host_ip !== '' && isIP(host_ip) === 0) return new Hint(`"${host_ip}" is not an IP address`)
  const [[first, last], [from = 0, to = 0]] = [targets, hostPorts]
  if (published !== '' && last > first && to - from !== last - first)
    return new Hint('the two ranges differ in length')
  return Array.from({ length: last - first + 1 }, (_, index) => ({
    mode: 'ingress',
    ...(host_ip !== '' && { host_ip }),
    target: first + index,
    ...(published !== '' && {
      published: last === first && to > from ? published : `${from + index}`,
    }),
    protocol,
  }))
}

const ipAddress = unlessBlank(
  scalar({ expected: 'an IP address', parse: (ip) => (isIP(ip) > 0 ? ip : undefined) }),
)

const longPort = struct<Partial<ComposePort> & Pick<ComposePort, 'target'>>(
  {
    name: text,
    mode: text,
    host_ip: ipAddress,
    target: portNumber(1),
    published: unlessBlank(
      scalar({ expected: 'a port, or a range', parse: (range) => parseRange(range, 0) && range }),
    ),
    protocol: transform(oneOf([...PROTOCOLS, 'TCP', 'UDP', 'SCTP'], 'tcp, udp or sctp'), (name) =>
      name.toLowerCase(),
    ),
    app_protocol: text,
  },
  { required: ['target'] },
)

const portEntry = shortOrLong<ComposePort[]>(
  scalar({ expected: 'a port such as 8080:80', parse: parseShortPort }),
  transform(longPort, (port) => [{ mode: 'ingress', protocol: 'tcp', ...port }]),
)

export const ports = uniqueBy(
  transform(listOf(portEntry, { allowSingle: true }), (entries) => entries.flat()),
  ({ host_ip = '0.0.0.0', published, target, protocol }) =>
    [host_ip, published, target, protocol].join(),
)

export const expose = setOf(
  scalar({
    expected: 'a port such as 80, 53/udp or 8000-8010',
    parse: (entry) => {
      if (entry.includes(':')) return new Hint('to publish it, use ports')
      const [, range = ''] = /^([\d-]+)(?:\/(?:tcp|udp|sctp))?$/i.exec(entry) ?? []
      return parseRange(range) && entry
    },
  }),
)

/** One address, or several with commas between them. */
const parseAddresses = (list: string): string[] | undefined => {
  const addresses = list.split(',').map((address) => address.replace(/^\[(.*)\]$/, '$1'))
  return addresses.every((ip) => isIP(ip) > 0 || ip === 'host-gateway') ? addresses : undefined
}

const hostList = listOf(
  scalar({
    expected: 'a name with its address, such as printer=10.0.0.9',
    parse: (entry) => {
      const [, name, addresses = ''] = /^([^:=]+)[:=](.*)$/.exec(entry) ?? []
      return parseAddresses(addresses)?.map((ip) => `${name}=${ip}`)
    },
  }),
  { allowSingle: true },
)

const hostMap = transform(
  recordOf(
    'a map of names and addresses',
    listOf(scalar({ expected: 'an IP address, or host-gateway', parse: parseAddresses }), {
      allowSingle: true,
    }),
  ),
  (hosts) => Object.entries(hosts).map(([name, ips]) => ips.flat().map((ip) => `${name}=${ip}`)),
)

/** A sorted list of `name=address`. */
export const extraHosts: ValueParser<string[]> = transform(
  shortOrLong(hostList, hostMap),
  (hosts) => [...new Set(hosts.flat())].sort(),
)

export const subnetPool = unlessBlank(
  scalar({
    expected: 'an IPv4 range of at least /24, such as 10.210.0.0/16',
    parse: (range) =>
      isCidr(range, 4) && prefixLength(range) <= 24 ? normalizeIp(range) : undefined,
  }),
)

const priority = integer(-(2 ** 31), 2 ** 31 - 1)

export const networks = namesOrMap<ComposeNetworkAttachment | null>(
  orNull(
    struct<ComposeNetworkAttachment>({
      aliases: strings,
      driver_opts: stringMap,
      gw_priority: priority,
      interface_name: text,
      ipv4_address: text,
      ipv6_address: text,
      link_local_ips: strings,
      mac_address: text,
      priority,
    }),
  ),
  null,
)
