import { isNodeDnsName, nodeDnsName, ZONE } from '../../cluster/catalog/node-names.ts'
import { memoizeByKey } from '../../lib/memoize.ts'
import { allMembersName, type Endpoint, leaderName } from '../endpoints/endpoint.ts'
import { hasEndpoint } from '../endpoints/endpoint-view.ts'
import type { LocalDnsNode } from './local-names.ts'
import type { NamedService } from './names.ts'

const [ALL_PREFIX, LEADER_PREFIX] = [allMembersName(''), leaderName('')]

/** With a thousand services, each file holds about sixteen. */
const FILE_COUNT = 64

/**
 * Renders the files of dnsmasq's hosts folder, with one line per service. dnsmasq rereads a changed
 * file as a whole: with many small files, a change among a thousand services takes 2 ms instead of
 * 20 to 50. A reverse lookup returns the first name of an address.
 *
 * All services at one address share a file. If two files have the same name and address, dnsmasq
 * keeps only the first entry, and loses the name when that file drops it.
 */
export const renderDnsmasqHosts = (
  services: readonly NamedService[],
  /** See `EndpointView`. */
  endpoints?: ReadonlyMap<string, Endpoint>,
  /** The local node, whose own name is in the file `self`. */
  localNode?: LocalDnsNode,
): Map<string, string> => {
  const files = new Map<string, string>()
  const add = ({ file, text }: HostsLine): void => {
    if (text !== '') files.set(file, (files.get(file) ?? '') + text)
  }
  const isNodeName = (name: string): boolean =>
    isNodeDnsName(name) && services.some(({ node }) => node.includes(name))
  const overrides = new Map<string, HostsLine>()
  endpoints?.forEach((endpoint) => {
    for (const { name, line, isOfRole } of listOverrides(endpoint))
      if (!(isOfRole && isNodeName(name))) overrides.set(name, line)
  })
  const localName = localNode && nodeDnsName(localNode.name)
  for (const { service, node, names } of services) {
    const resolvable = hasEndpoint(endpoints, service.role) ? names : node
    const isElsewhere = (name: string): boolean =>
      overrides.has(name) || (service.id === localNode?.id && name === localName)
    add(toServiceLine(service, ...resolvable.filter((name) => !isElsewhere(name))))
  }
  overrides.forEach(add)
  return files
}

/** `text` is empty without a name. */
type HostsLine = { file: string; text: string }

const toLine = (address: string, names: readonly string[]): HostsLine => ({
  file: fileForAddress(address),
  text: names.length > 0 ? `${address} ${names.join(' ')}\n` : '',
})

const toServiceLine = memoizeByKey(({ service_ip }: NamedService['service'], ...names: string[]) =>
  toLine(service_ip, names),
)

const listOverrides = memoizeByKey((endpoint: Endpoint) => {
  const isOfRole = !isNodeDnsName(endpoint.name)
  const overrides = isOfRole ? roleOverrides(endpoint) : nodeOverrides(endpoint)
  return overrides.map(([name, ip]) => ({ name, line: toLine(ip, [name]), isOfRole }))
})

const nodeOverrides = ({ name, ip, isAtServiceIp }: Endpoint): [string, string][] =>
  isAtServiceIp ? [] : [[name, ip]]

/**
 * The DNS names that follow an endpoint instead of `service_ip`. `all.web.serf` and `leader.web.serf`
 * always do. `web.serf` and `oldest.web.serf` do if a port of the role is not at `service_ip`, where
 * another service might answer on it.
 */
const roleOverrides = ({ name, ip, isAtServiceIp }: Endpoint): [string, string][] => {
  const fqdn = `${name.toLowerCase()}.${ZONE}`
  if (name.startsWith(LEADER_PREFIX)) return [[fqdn, ip]]
  const oldestOverrides: [string, string][] = [
    [`oldest.${fqdn}`, ip],
    [`${LEADER_PREFIX}${fqdn}`, ip],
  ]
  if (!name.startsWith(ALL_PREFIX)) return isAtServiceIp ? [] : oldestOverrides
  return [
    [fqdn, ip],
    ...(isAtServiceIp ? [] : [[fqdn.slice(ALL_PREFIX.length), ip] as [string, string]]),
  ]
}

const fileForAddress = (address: string): string => {
  let hash = 0
  for (let i = 0; i < address.length; i++) hash = (31 * hash + address.charCodeAt(i)) % 65_521
  return `names-${hash % FILE_COUNT}`
}
