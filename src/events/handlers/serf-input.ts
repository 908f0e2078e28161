import type { NodeEvent } from '../bus/types.ts'
import type { SandboxEnvironment } from './sandbox.ts'

/** This node, as handlers see it. */
export type SelfMember = {
  /** The member id, which Serf calls the name. */
  id: string
  name: string
  role: string
  tags: Readonly<Record<string, string>>
}

/**
 * The variables that Serf gives its event handlers (see its `invoke.go`). Tag names are upper-cased,
 * and any character but a letter, digit or `_` becomes `_`.
 */
export const serfEnvironment = (event: NodeEvent, self: SelfMember): SandboxEnvironment => {
  const tags = Object.entries(self.tags).map(([name, value]) => [
    `SERF_TAG_${name.toUpperCase().replace(/[^A-Z0-9_]/g, '_')}`,
    value,
  ])
  const variables: Record<string, string> = {
    SERF_EVENT: event.type,
    SERF_SELF_NAME: self.id,
    SERF_SELF_ROLE: self.role,
    ...Object.fromEntries(tags),
    ...(event.type === 'user' && {
      SERF_USER_EVENT: event.name,
      SERF_USER_LTIME: String(event.ltime),
    }),
    ...(event.type === 'query' && {
      SERF_QUERY_NAME: event.name,
      SERF_QUERY_LTIME: String(event.ltime),
    }),
  }
  // An environment variable cannot hold a zero byte.
  return Object.fromEntries(
    Object.entries(variables).map(([name, value]) => [name, value.replaceAll('\0', '')]),
  )
}

const NEWLINE = 0x0a

/**
 * What Serf writes to a handler's stdin: a line per member, or the payload with a final newline.
 * The events of services have a line per subject in the same style: its id, host and reason, or for
 * `ingress-changed` a host's name, address and labels.
 */
export const serfInput = (event: NodeEvent): Buffer => {
  if ('members' in event) {
    const lines = event.members.map(({ id, addr, role, tags }) => {
      const pairs = formatPairs(tags)
      return `${[escapeField(id), addr, escapeField(role), escapeField(pairs)].join('\t')}\n`
    })
    return Buffer.from(lines.join(''))
  }
  if ('subjects' in event) {
    const lines = event.subjects.map(({ id, host = '', reason = '', address, labels = {} }) => {
      const fields =
        event.type === 'ingress-changed'
          ? [id, address ?? '-', formatPairs(labels)]
          : [id, host, reason]
      return `${fields.map(escapeField).join('\t')}\n`
    })
    return Buffer.from(lines.join(''))
  }
  if (!('payload' in event) || event.payload.length === 0) return Buffer.alloc(0)
  const endsWithNewline = event.payload.at(-1) === NEWLINE
  return Buffer.concat([event.payload, Buffer.from(endsWithNewline ? '' : '\n')])
}

const formatPairs = (pairs: Readonly<Record<string, string>>): string =>
  Object.entries(pairs)
    .map(([name, value]) => `${name}=${value}`)
    .join()

const escapeField = (text: string): string => text.replaceAll('\t', '\\t').replaceAll('\n', '\\n')
