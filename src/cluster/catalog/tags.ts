import { SerfnodeError } from '../../lib/errors.ts'
import type { MemberField } from './fields.ts'
import { findInvalidField } from './fields.ts'
import { encodeMorePorts } from './more-ports.ts'
import type { NodeInfo, Ports } from './node-info.ts'
import { advertisablePorts } from './port-ranges.ts'
import { decodePorts, encodePort, encodePorts, sortedPortKeys } from './ports.ts'

/** What Serf takes (memberlist's MetaMaxSize), in bytes as it encodes them. */
export const MAX_TAGS_BYTES = 512

/** The port of the peer channel of whoever does not tell another one. */
export const PEER_PORT = 7947

/** The tag of those who may found what their role is, or belong to what was founded. */
export const FOUNDED_TAG = 'founded'

/** What a node tells of itself. Without `service_ip` it is a member that has no service yet. */
export type NodeAdvertisement = Omit<NodeInfo, 'id' | 'service_ip'> & {
  service_ip?: string
  /** Where others reach its peer channel; absent: at `PEER_PORT`, if it has one. */
  peer_port?: string
  /** Where others reach its forwarder; absent: there is none, or it serves nobody else. */
  forwarder_port?: string
  /** TCP ports of the service whose child is ill, `80|443`; absent: none. */
  out?: string
  /** The epoch with which it claims to lead its role; absent: it does not. */
  lead?: string
  /** `1`: it founds what its role is, or belongs to that; see `cluster/founding`. */
  founded?: string
  /** `1`: it is about to leave the cluster. */
  stopping?: string
  /** Of the gossip key that this node speaks with; absent: 0. */
  epoch?: string
  /** A tag for each table of records that it shares. */
  tables?: Readonly<Record<string, string>>
}

export type EncodedTags = {
  tags: Record<string, string>
  /** Ports without room in the tags: the tag `more_ports` says so, and others ask for them. */
  leftOut: Ports
  /** Ports of which nobody learns: those without a code (sctp), and more than can be asked for. */
  untold: Ports
}

/** What of a member's tags is wanted: who it is, and its service if it has one. */
export type ParsedTags = { name: string; role: string; service?: NodeInfo }

/**
 * A node's facts as Serf tags. Ports are left out, highest first as a rule, when all of them do
 * not fit. Throws `tags-too-long` when the rest alone does not.
 */
export const encodeTags = (facts: NodeAdvertisement): EncodedTags => {
  const tags = tagsWithoutPorts(facts)
  assertFit(tags, facts)
  const shown = facts.service_ip === undefined ? {} : facts.ports
  const all = advertisablePorts(shown)
  const untold = without(shown, all)
  const ports = encodePorts(all)
  const whole = ports === '' ? tags : { ...tags, ports }
  if (tagsSize(whole) <= MAX_TAGS_BYTES) return { tags: whole, leftOut: {}, untold }
  // The count is not known yet, but no longer than this one.
  const fitted = fitPorts({ ...tags, more_ports: encodeMorePorts(9_999, all) }, all)
  const told = decodePorts(fitted['ports'] ?? '') ?? {}
  const leftOut = without(all, told)
  const more_ports = encodeMorePorts(Object.keys(leftOut).length, all)
  return { tags: { ...fitted, more_ports }, leftOut, untold }
}

const assertFit = (tags: Record<string, string>, { name, role }: NodeAdvertisement): void => {
  const size = tagsSize(tags)
  if (size <= MAX_TAGS_BYTES) return
  const message = `encode tags of ${name}: ${size} bytes, ${MAX_TAGS_BYTES} fit`
  throw new CatalogError('tags-too-long', message, { facts: { role } })
}

/** `tags` with as many ports as there is room for. */
const fitPorts = (tags: Record<string, string>, all: Ports): Record<string, string> => {
  let fitted = tags
  for (const key of sortedPortKeys(all)) {
    const ports = [fitted['ports'], encodePort(key, all[key] ?? [])].filter(Boolean).join('|')
    const next = { ...tags, ports }
    if (tagsSize(next) <= MAX_TAGS_BYTES) fitted = next
  }
  return fitted
}

const without = (ports: Ports, others: Ports): Ports =>
  Object.fromEntries(Object.entries(ports).filter(([key]) => !(key in others)))

const tagsWithoutPorts = (facts: NodeAdvertisement): Record<string, string> => ({
  name: facts.name,
  role: facts.role,
  ip: facts.serf_ip,
  serf_port: facts.serf_port,
  timestamp: facts.timestamp,
  ...(facts.peer_port === undefined || facts.peer_port === `${PEER_PORT}`
    ? {}
    : { peer_port: facts.peer_port }),
  ...(facts.forwarder_port === undefined ? {} : { fwd: facts.forwarder_port }),
  ...facts.tables,
  ...(facts.founded === undefined ? {} : { founded: facts.founded }),
  ...(facts.stopping === undefined ? {} : { stopping: facts.stopping }),
  ...(facts.lead === undefined ? {} : { lead: facts.lead }),
  ...(facts.out === undefined ? {} : { out: facts.out }),
  ...(facts.epoch === undefined ? {} : { epoch: facts.epoch }),
  ...(facts.service_ip === undefined
    ? {}
    : { service: facts.service_ip, service_port: facts.service_port }),
})

/**
 * Bytes of `tags` as Serf encodes them: a magic byte, then a msgpack map in the old spec, which
 * knows no str8: a string takes 1 byte more than its text up to 31 bytes, 3 above.
 */
export const tagsSize = (tags: Readonly<Record<string, string>>): number => {
  const strings = Object.entries(tags).flat()
  const header = strings.length / 2 <= 15 ? 1 : 3
  return strings.reduce((size, text) => size + stringSize(text), 1 + header)
}

const stringSize = (text: string): number => {
  const bytes = Buffer.byteLength(text)
  return bytes + (bytes <= 31 ? 1 : 3)
}

/** A member's tags, or the field for which it is refused. Never throws: it reads foreign data. */
export const parseTags = (member: {
  name: string
  addr: string
  port: number
  tags: Readonly<Record<string, string>>
}): ParsedTags | { refused: MemberField } => {
  const tags = member.tags ?? {}
  const id = member.name
  // A bare `serf agent` in the cluster sends no tags: a member, never a service.
  const fields = {
    id,
    name: tags['name'] ?? id,
    role: tags['role'] ?? 'no_role',
    addr: member.addr,
    port: String(member.port),
    serf_ip: tags['ip'] ?? member.addr,
    serf_port: tags['serf_port'] ?? String(member.port),
    service_ip: tags['service'] || undefined,
    service_port: tags['service_port'] ?? '0',
    ports: tags['ports'] ?? '',
    timestamp: tags['timestamp'],
  }
  const { addr: _addr, port: _port, service_ip, timestamp, ...rest } = fields
  const refused = findInvalidField({
    ...fields,
    name: tags['name'],
    more_ports: tags['more_ports'],
    peer_port: tags['peer_port'],
  })
  if (refused) return { refused }
  if (service_ip === undefined) return { name: fields.name, role: fields.role }
  if (timestamp === undefined) return { refused: 'timestamp' }
  const ports = decodePorts(fields.ports) ?? {}
  const { name, role } = fields
  return { name, role, service: Object.freeze({ ...rest, ports, service_ip, timestamp }) }
}

/** `tags-too-long`: a node's own facts do not fit into Serf's 512 bytes, even without ports. */
export type CatalogErrorCode = 'tags-too-long'

export class CatalogError extends SerfnodeError<CatalogErrorCode> {}
