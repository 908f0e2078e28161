// Converts between what a node advertises and its Serf tags. The tags are a wire format: nodes of
// other versions read and write them too.

import { sumBy } from 'es-toolkit'
import { SerfnodeError } from '../../lib/errors.ts'
import { findInvalidField, type MemberField } from './fields.ts'
import { encodeMorePorts } from './more-ports.ts'
import type { NodeInfo, Ports } from './node-info.ts'
import { advertisablePorts } from './port-ranges.ts'
import { decodePorts, encodePort, encodePorts, sortedPortKeys } from './ports.ts'

/** Serf's limit for the encoded tags (memberlist's MetaMaxSize). */
export const MAX_TAGS_BYTES = 512

/** The default port of the peer channel, for members without a `peer_port` tag. */
export const PEER_PORT = 7947

/** Marks a member that founds the application cluster of its role, or has joined it. */
export const FOUNDED_TAG = 'founded'

/** The name of the table that hosts share, and of the member tag that holds a host's id. */
export const STATE_TABLE = 'work'

/** What a node advertises about itself. Without `service_ip`, it is a member with no service. */
export type NodeAdvertisement = Omit<NodeInfo, 'id' | 'service_ip'> & {
  service_ip?: string
  /** The advertised port of the peer channel. Defaults to `PEER_PORT`. */
  peer_port?: string
  /** The advertised port of the proxy. Absent if there is none or it serves no other node. */
  forwarder_port?: string
  /** The TCP ports of unhealthy children, such as `80|443`. */
  out?: string
  /** The digest of its `RoleDetails`, if it has any. */
  details?: string
  /** The leader epoch, if the node claims to lead its role. */
  lead?: string
  /** `1` if the node founds or has joined its role's cluster: see membership/founding.ts. */
  founded?: string
  /** `1` if the node is about to leave the cluster. */
  stopping?: string
  /** The key epoch of the gossip key in use. Defaults to 0. */
  epoch?: string
  /** One tag for each replicated table that the node shares. */
  tables?: Readonly<Record<string, string>>
}

type EncodedTags = {
  tags: Record<string, string>
  /** Ports that do not fit into the tags. Others see the `more_ports` tag and fetch them. */
  omitted: Ports
  /** Ports that are not advertised at all: SCTP ports, and those beyond the size limit. */
  unadvertised: Ports
}

/** A member's identity, and its service if it has one. */
type ParsedTags = { name: string; role: string; service?: NodeInfo }

/**
 * Encodes an advertisement as Serf tags. Ports that do not fit are omitted, usually the highest.
 * Throws `tags-too-long` if the tags do not fit even without ports.
 */
export const encodeTags = (node: NodeAdvertisement): EncodedTags => {
  const tags = withDetails(tagsWithoutPorts(node), node)
  assertFit(tags, node)
  const servicePorts = node.service_ip === undefined ? {} : node.ports
  const advertised = advertisablePorts(servicePorts)
  const unadvertised = without(servicePorts, advertised)
  const ports = encodePorts(advertised)
  const completeTags = ports === '' ? tags : { ...tags, ports }
  if (tagsSize(completeTags) <= MAX_TAGS_BYTES)
    return { tags: completeTags, omitted: {}, unadvertised }
  // The number of omitted ports is not known yet, so reserve room for four digits.
  const fitted = fitPorts({ ...tags, more_ports: encodeMorePorts(9_999, advertised) }, advertised)
  const inTags = decodePorts(fitted['ports'] ?? '') ?? {}
  const omitted = without(advertised, inTags)
  const more_ports = encodeMorePorts(Object.keys(omitted).length, advertised)
  return { tags: { ...fitted, more_ports }, omitted, unadvertised }
}

/** Left out where it would take the room of the tag `more_ports`, or of a required one. */
const withDetails = (
  tags: Record<string, string>,
  { details }: NodeAdvertisement,
): Record<string, string> => {
  if (details === undefined) return tags
  const size = tagsSize({ ...tags, details, more_ports: encodeMorePorts(9_999, {}) })
  return size <= MAX_TAGS_BYTES ? { ...tags, details } : tags
}

const assertFit = (tags: Record<string, string>, { name, role }: NodeAdvertisement): void => {
  const size = tagsSize(tags)
  if (size <= MAX_TAGS_BYTES) return
  const message = `cannot encode the tags of ${name}: they need ${size} bytes, the limit is ${MAX_TAGS_BYTES}`
  throw new CatalogError('tags-too-long', message, { facts: { role } })
}

/** Adds as many ports to `tags` as fit. */
const fitPorts = (tags: Record<string, string>, advertised: Ports): Record<string, string> => {
  let fitted = tags
  for (const key of sortedPortKeys(advertised)) {
    const ports = [fitted['ports'], encodePort(key, advertised[key] ?? [])]
      .filter(Boolean)
      .join('|')
    const next = { ...tags, ports }
    if (tagsSize(next) <= MAX_TAGS_BYTES) fitted = next
  }
  return fitted
}

const without = (ports: Ports, excluded: Ports): Ports =>
  Object.fromEntries(Object.entries(ports).filter(([key]) => !(key in excluded)))

const tagsWithoutPorts = (node: NodeAdvertisement): Record<string, string> => ({
  name: node.name,
  role: node.role,
  ip: node.serf_ip,
  serf_port: node.serf_port,
  timestamp: node.timestamp,
  ...(node.peer_port === undefined || node.peer_port === `${PEER_PORT}`
    ? {}
    : { peer_port: node.peer_port }),
  ...(node.forwarder_port === undefined ? {} : { fwd: node.forwarder_port }),
  ...node.tables,
  ...(node.founded === undefined ? {} : { founded: node.founded }),
  ...(node.stopping === undefined ? {} : { stopping: node.stopping }),
  ...(node.lead === undefined ? {} : { lead: node.lead }),
  ...(node.out === undefined ? {} : { out: node.out }),
  ...(node.epoch === undefined ? {} : { epoch: node.epoch }),
  ...(node.service_ip === undefined
    ? {}
    : { service: node.service_ip, service_port: node.service_port }),
})

/**
 * The size of `tags` as Serf encodes them: a magic byte, then a map in the old msgpack spec. That
 * has no str8, so a string has a header of 1 byte up to 31 bytes, and of 3 bytes above.
 */
export const tagsSize = (tags: Readonly<Record<string, string>>): number => {
  const strings = Object.entries(tags).flat()
  const header = strings.length / 2 <= 15 ? 1 : 3
  return 1 + header + sumBy(strings, stringSize)
}

const stringSize = (text: string): number => {
  const bytes = Buffer.byteLength(text)
  return bytes + (bytes <= 31 ? 1 : 3)
}

/** Parses a member's untrusted tags, or returns the invalid field. Never throws. */
export const parseTags = (member: {
  name: string
  addr: string
  port: number
  tags: Readonly<Record<string, string>>
}): ParsedTags | { refused: MemberField } => {
  const tags = member.tags ?? {}
  const id = member.name
  // A plain `serf agent` has no tags. It is a member, but never has a service.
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

/** `tags-too-long`: this node's tags exceed Serf's 512 bytes even without ports. */
class CatalogError extends SerfnodeError<'tags-too-long'> {}
