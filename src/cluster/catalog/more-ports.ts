import { createHash } from 'node:crypto'
import type { Ports } from './node-info.ts'
import { decodeRanges } from './port-ranges.ts'
import { decodePorts, encodePorts } from './ports.ts'

/**
 * A member whose ports do not all fit into its tags and have to be fetched with a query. `count`
 * and `digest` cover all of its ports.
 */
export type IncompletePorts = Readonly<{ id: string; count: number; digest: string }>

const MORE_PORTS_PATTERN = /^([1-9]\d{0,3})\.([A-Za-z0-9_-]{8})$/

/**
 * Encodes the `more_ports` tag: the number of omitted ports and a digest of all ports. The digest
 * lets others notice a change that affects only the omitted ports.
 */
export const encodeMorePorts = (omitted: number, ports: Ports): string =>
  `${omitted}.${digestPorts(ports)}`

/** Returns undefined if the tag is malformed. */
export const decodeMorePorts = (tag: string): { omitted: number; digest: string } | undefined => {
  const [, omitted, digest] = MORE_PORTS_PATTERN.exec(tag) ?? []
  return omitted && digest ? { omitted: Number(omitted), digest } : undefined
}

/** 48 bits suffice to detect changes. This is no authentication: the same member sets the tag. */
export const digestPorts = (ports: Ports): string =>
  createHash('sha256').update(encodePorts(ports)).digest('base64url').slice(0, 8)

/** The number of ports that are missing from a member's `ports` tag. */
export const countMorePorts = (tags: Readonly<Record<string, string>>): number =>
  decodeMorePorts(tags['more_ports'] ?? '')?.omitted ?? 0

/** Returns undefined if the tags contain all ports of the member. */
export const findIncompletePorts = (
  id: string,
  tags: Readonly<Record<string, string>>,
): IncompletePorts | undefined => {
  const more = decodeMorePorts(tags['more_ports'] ?? '')
  const inTags = decodePorts(tags['ports'] ?? '')
  if (!more || !inTags) return undefined
  return Object.freeze({
    id,
    count: Object.keys(inTags).length + more.omitted,
    digest: more.digest,
  })
}

/** Decodes a member's answer to the query `ports`. Undefined unless it matches the member's tags. */
export const verifyPorts = (
  { count, digest }: IncompletePorts,
  encoded: string,
): Ports | undefined => {
  const ports = decodeRanges(encoded)
  if (!ports || Object.keys(ports).length !== count) return undefined
  return digestPorts(ports) === digest ? ports : undefined
}
