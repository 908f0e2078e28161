import { isIPv6 } from 'node:net'
import type { Member } from '../../cluster/catalog/member.ts'
import { nodeDnsName, ZONE } from '../../cluster/catalog/node-names.ts'
import type { LocalDnsNode } from './local-names.ts'
import type { NamedService, ZoneNames } from './names.ts'

export type SrvRecord = { port: number; target: string }

/** What is at one name; a name above others exists with nothing of its own. */
export type ZoneRecords = { a: string[]; aaaa: string[]; srv: SrvRecord[]; txt: string[][] }

/** Every name that exists, lower case and without the end dot. */
export type Zone = ReadonlyMap<string, ZoneRecords>

/** A member's tags are at the names of its node. */
export type TaggedMember = Pick<Member, 'id' | 'tags'>

/**
 * All records of the zone: addresses, SRV at `_<port>._tcp.<role>.serf`, TXT of tags. The `own` node is
 * there by its name before it serves.
 */
export const buildZone = (
  { services }: ZoneNames,
  members: readonly TaggedMember[],
  own?: LocalDnsNode,
): Zone => {
  const zone = new Map<string, ZoneRecords>()
  at(zone, ZONE)
  const tags = new Map(members.map((member) => [member.id, member.tags]))
  const ownName = own && nodeDnsName(own.name)
  for (const named of services) {
    const isOwn = named.service.id === own?.id
    const names = isOwn ? named.names.filter((name) => name !== ownName) : named.names
    addAddress(zone, names, named.service.service_ip)
    addPorts(zone, named, isOwn)
    const texts = tagTexts(tags.get(named.service.id) ?? {})
    for (const name of named.node) at(zone, name).txt.push(...texts)
  }
  if (own && ownName) addAddress(zone, [ownName], own.address)
  return zone
}

const at = (zone: Map<string, ZoneRecords>, name: string): ZoneRecords => {
  const found = zone.get(name)
  if (found) return found
  const made: ZoneRecords = { a: [], aaaa: [], srv: [], txt: [] }
  zone.set(name, made)
  const dot = name.indexOf('.')
  if (dot > 0) at(zone, name.slice(dot + 1))
  return made
}

const addAddress = (zone: Map<string, ZoneRecords>, names: readonly string[], ip: string): void => {
  const type = isIPv6(ip) ? 'aaaa' : 'a'
  for (const name of names) {
    const list = at(zone, name)[type]
    // Nodes may share the address of their host.
    if (!list.includes(ip)) list.push(ip)
  }
}

const addPorts = (
  zone: Map<string, ZoneRecords>,
  { service, role, own }: NamedService,
  isOwn: boolean,
): void => {
  if (role === undefined || own === undefined) return
  for (const [key, outside] of Object.entries(service.ports)) {
    const [inside, protocol] = key.split('/')
    const { srv } = at(zone, `_${inside}._${protocol}.${role}`)
    const ports = isOwn ? [inside] : outside
    srv.push(...ports.map((port) => ({ port: Number(port), target: own })))
  }
}

/** One record a tag; its strings, 255 bytes at most each, are to be put together. */
const tagTexts = (tags: Readonly<Record<string, string>>): string[][] =>
  Object.entries(tags).map(([key, value]) => pieces(`${key}=${value}`))

const pieces = (text: string): string[] => {
  const ascii = text.replace(/[^ -~]/g, '?')
  return ascii.match(/.{1,255}/g) ?? ['']
}
