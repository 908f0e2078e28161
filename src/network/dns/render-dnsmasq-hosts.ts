import { isNodeDnsName, nodeDnsName, ZONE } from '../../cluster/catalog/node-names.ts'
import { allMembersName, type Endpoint, leaderName } from '../endpoints/endpoint.ts'
import { hasEndpoint } from '../endpoints/endpoint-view.ts'
import type { LocalDnsNode } from './local-names.ts'
import type { NamedService } from './names.ts'

const [ALL, LEADER] = [allMembersName(''), leaderName('')]

/** How many files share the services: of a thousand, each has some sixteen. */
const FILES = 64

/**
 * The hosts folder's files: one line a service with all its names. dnsmasq reads a file whole when it
 * changes, and in many small ones a change among a thousand services is read in 2 ms and not in 20 to
 * 50. It calls an address by the first name that it meets for it.
 *
 * All services of one address are in one file: of a name that two files have at one address, dnsmasq
 * keeps only the first, and loses it with that file though the other has it still.
 */
export const renderDnsmasqHosts = (
  services: readonly NamedService[],
  /** Where names lead; absent: each to the address of its service. One that is not in it leads nowhere yet. */
  endpoints?: ReadonlyMap<string, Endpoint>,
  /** Its own name is elsewhere. */
  own?: LocalDnsNode,
): Map<string, string> => {
  const files = new Map<string, string>()
  const add = (address: string, names: readonly string[]): void => {
    if (names.length === 0) return
    const file = fileOf(address)
    files.set(file, `${files.get(file) ?? ''}${address} ${names.join(' ')}\n`)
  }
  const ofNodes = new Set(services.flatMap(({ node }) => node))
  const moved = new Map(
    [...(endpoints?.values() ?? [])].flatMap((way) =>
      isNodeDnsName(way.name)
        ? nodeOfWay(way)
        : namesOfWay(way).filter(([name]) => !ofNodes.has(name)),
    ),
  )
  for (const { service, node, names } of services) {
    const shown = hasEndpoint(endpoints, service.role) ? names : node
    const ownName = own && service.id === own.id ? nodeDnsName(own.name) : undefined
    add(
      service.service_ip,
      shown.filter((name) => !moved.has(name) && name !== ownName),
    )
  }
  for (const [name, ip] of moved) add(ip, [name])
  return files
}

const nodeOfWay = ({ name, ip, isAtServiceIp }: Endpoint): [string, string][] =>
  isAtServiceIp ? [] : [[name, ip]]

/**
 * `all.web.serf` is where the hosts file has `all.web`, and `leader.web.serf` is at the member that leads. Some port
 * of a role may not be at the address of its service, where perhaps another service is: then `web.serf` and
 * `oldest.web.serf` lead as the hosts file does.
 */
const namesOfWay = ({ name, ip, isAtServiceIp }: Endpoint): [string, string][] => {
  const full = `${name.toLowerCase()}.${ZONE}`
  if (name.startsWith(LEADER)) return [[full, ip]]
  const ofOldest: [string, string][] = [
    [`oldest.${full}`, ip],
    [`${LEADER}${full}`, ip],
  ]
  if (!name.startsWith(ALL)) return isAtServiceIp ? [] : ofOldest
  return [[full, ip], ...(isAtServiceIp ? [] : [[full.slice(ALL.length), ip] as [string, string]])]
}

const fileOf = (address: string): string => {
  let sum = 0
  for (let at = 0; at < address.length; at++) sum = (31 * sum + address.charCodeAt(at)) % 65_521
  return `names-${sum % FILES}`
}
