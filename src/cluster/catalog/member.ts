import { escapeText } from './escape-text.ts'
import type { MemberField } from './fields.ts'
import { findIncompletePorts, type IncompletePorts } from './more-ports.ts'
import type { NodeInfo } from './node-info.ts'
import { parseTags } from './tags.ts'

export const MEMBER_STATUSES = ['alive', 'leaving', 'left', 'failed', 'none'] as const
export type MemberStatus = (typeof MEMBER_STATUSES)[number]

/** A member as Serf lists it. */
export type ListedMember = {
  name: string
  addr: string
  port: number
  tags: Readonly<Record<string, string>>
  status: MemberStatus
}

/** A validated member. Every string is safe to print, whatever the member sent. */
export type Member = Readonly<{
  /** Serf's member name. */
  id: string
  /** The node name, or the member name if it advertises none. */
  name: string
  role: string
  addr: string
  port: number
  status: MemberStatus
  tags: Readonly<Record<string, string>>
  /** The field that failed validation. A refused member is listed but has no service. */
  refused?: MemberField
}>

/** `incomplete` is set if the service has more ports than fit into its tags. */
export type ParsedMember = { member: Member; service?: NodeInfo; incomplete?: IncompletePorts }

/** Validates a listed member. Never throws, so that one bad member does not affect the others. */
export const parseMember = (listed: ListedMember): ParsedMember => {
  const parsed = parseTags(listed)
  const refused = 'refused' in parsed ? { refused: parsed.refused } : {}
  const member = Object.freeze({
    id: escapeText(String(listed.name)),
    name: escapeText('name' in parsed ? parsed.name : String(listed.tags?.['name'] ?? listed.name)),
    role: escapeText('role' in parsed ? parsed.role : String(listed.tags?.['role'] ?? 'no_role')),
    addr: escapeText(String(listed.addr)),
    port: Number(listed.port) || 0,
    status: MEMBER_STATUSES.includes(listed.status) ? listed.status : 'none',
    tags: escapeTags(listed.tags),
    ...refused,
  })
  // As in the 2015 version, a node hides its service before it leaves, so `leaving` has none.
  if (!('service' in parsed) || !parsed.service || member.status !== 'alive') return { member }
  const incomplete = findIncompletePorts(listed.name, listed.tags)
  return { member, service: parsed.service, ...(incomplete && { incomplete }) }
}

// Object.fromEntries treats `__proto__` as an ordinary key.
const escapeTags = (tags: Readonly<Record<string, string>> | undefined) =>
  Object.freeze(
    Object.fromEntries(
      Object.entries(tags ?? {}).map(([key, value]) => [
        escapeText(key),
        escapeText(`${value}`, 512),
      ]),
    ),
  )

export const hasSameTags = (a: Member['tags'], b: Member['tags']): boolean => {
  const keys = Object.keys(a)
  return (
    keys.length === Object.keys(b).length &&
    keys.every((key) => Object.hasOwn(b, key) && a[key] === b[key])
  )
}
