import { isIPv6 } from 'node:net'
import type { Member } from '../../cluster/catalog/member.ts'
import { nodeDnsName, ZONE } from '../../cluster/catalog/node-names.ts'
import type { LocalDnsNode } from './local-names.ts'
import type { NamedService, ZoneNames } from './names.ts'

export type SrvRecord = { port: number; target: string }

/** The records of one name. The parent of a name exists too, without records. */
export type ZoneRecords = { a: string[]; aaaa: string[]; srv: SrvRecord[]; txt: string[][] }

/** Every name that exists, in lower case and without the trailing dot. */
export type Zone = ReadonlyMap<string, ZoneRecords>

export type WritableZone = Map<string, ZoneRecords>

/** A member's tags become TXT records of its node's names. */
type ZoneMember = Pick<Member, 'id' | 'tags'>

/**
 * Builds all records: addresses, SRV at `_<port>._tcp.<role>.serf`, and TXT from tags. The local
 * node's name exists even before it has a service.
 */
export const buildZone = (
  { services }: ZoneNames,
  members: readonly ZoneMember[],
  localNode?: LocalDnsNode,
): WritableZone => {
  const zone: WritableZone = new Map()
  ensureName(zone, ZONE)
  const tags = new Map(members.map((member) => [member.id, member.tags]))
  const localName = localNode && nodeDnsName(localNode.name)
  for (const named of services) {
    const isLocal = named.service.id === localNode?.id
    const names = isLocal ? named.names.filter((name) => name !== localName) : named.names
    addAddress(zone, names, named.service.service_ip)
    addSrvRecords(zone, named, isLocal)
    const txtRecords = toTxtRecords(tags.get(named.service.id) ?? {})
    for (const name of named.node) ensureName(zone, name).txt.push(...txtRecords)
  }
  if (localNode && localName) addAddress(zone, [localName], localNode.address)
  return zone
}

export const ensureName = (zone: WritableZone, name: string): ZoneRecords => {
  const existing = zone.get(name)
  if (existing) return existing
  const records: ZoneRecords = { a: [], aaaa: [], srv: [], txt: [] }
  zone.set(name, records)
  const dot = name.indexOf('.')
  if (dot > 0) ensureName(zone, name.slice(dot + 1))
  return records
}

export const addAddress = (zone: WritableZone, names: readonly string[], ip: string): void => {
  const type = isIPv6(ip) ? 'aaaa' : 'a'
  for (const name of names) {
    const addresses = ensureName(zone, name)[type]
    // Nodes may share the address of their host.
    if (!addresses.includes(ip)) addresses.push(ip)
  }
}

const addSrvRecords = (
  zone: WritableZone,
  { service, role, canonical }: NamedService,
  isLocal: boolean,
): void => {
  if (role === undefined || canonical === undefined) return
  for (const [key, published] of Object.entries(service.ports)) {
    const [containerPort, protocol] = key.split('/')
    const { srv } = ensureName(zone, `_${containerPort}._${protocol}.${role}`)
    const ports = isLocal ? [containerPort] : published
    srv.push(...ports.map((port) => ({ port: Number(port), target: canonical })))
  }
}

/** One record per tag, split into strings of at most 255 bytes, which readers concatenate. */
export const toTxtRecords = (tags: Readonly<Record<string, string>>): string[][] =>
  Object.entries(tags).map(([key, value]) => splitTxt(`${key}=${value}`))

const splitTxt = (text: string): string[] => {
  const ascii = text.replace(/[^ -~]/g, '?')
  return ascii.match(/.{1,255}/g) ?? ['']
}
