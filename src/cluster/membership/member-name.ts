import { randomBytes } from 'node:crypto'

/**
 * The name of a node without NODE_NAME. It is derived from the role or, in a Docker Swarm service,
 * from the task slot, so that the next task in that slot counts as the same node and replaces it.
 */
export const defaultNodeName = (
  role: string,
  containerId: string | undefined,
  swarmSlot?: string,
): string => {
  if (swarmSlot !== undefined) {
    // Truncate the service name, never the slot suffix.
    const [, service = '', suffix = ''] = /^(.*?)(\.[^.]*)?$/.exec(swarmSlot) ?? []
    return sanitizeName(`${service.slice(0, 50 - suffix.length)}${suffix}`)
  }
  return `${sanitizeName(role)}-${(containerId ?? 'node').slice(0, 6)}`
}

/** Expands `{host}` in a configured node name. */
export const expandHostPlaceholder = (name: string, host: string): string =>
  // Drop the domain of a fully qualified host name, which only makes the name longer.
  name.replaceAll('{host}', sanitizeName(host.split('.')[0] ?? '')).slice(0, 63)

/** Replaces the characters that a node name may not contain. */
const sanitizeName = (text: string): string => {
  const sanitized = text
    .replace(/[^A-Za-z0-9_]+/g, '-')
    .slice(0, 50)
    .replace(/^[-_]+|[-_]+$/g, '')
  return sanitized === '' ? 'node' : sanitized
}

/**
 * Creates a Serf member name, `<name>.<6 hex>`. Each start gets a new one, because Serf quits when it
 * sees one member name at two addresses.
 */
export const newMemberId = (name: string): string => `${name}.${randomBytes(3).toString('hex')}`
