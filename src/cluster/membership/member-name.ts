import { randomBytes } from 'node:crypto'

/**
 * The name of a node that was given none. It is made of its role, or, in a service of Docker Swarm, of
 * the place of its task: the next task in that place counts as the same node and replaces a dead one.
 */
export const defaultNodeName = (
  role: string,
  containerId: string | undefined,
  place?: string,
): string => {
  if (place !== undefined) {
    // However long the service's name is, the place at its end is kept.
    const [, service = '', at = ''] = /^(.*?)(\.[^.]*)?$/.exec(place) ?? []
    return wordOf(`${service.slice(0, 50 - at.length)}${at}`)
  }
  return `${wordOf(role)}-${(containerId ?? 'node').slice(0, 6)}`
}

/** `{host}` in the name that a user gave to a node. */
export const expandHostPlaceholder = (name: string, host: string): string =>
  // A host may be called by its domain as well, which is long and says no more.
  name.replaceAll('{host}', wordOf(host.split('.')[0] ?? '')).slice(0, 63)

/** The text without the characters that a name may not have. */
const wordOf = (text: string): string => {
  const word = text
    .replace(/[^A-Za-z0-9_]+/g, '-')
    .slice(0, 50)
    .replace(/^[-_]+|[-_]+$/g, '')
  return word === '' ? 'node' : word
}

/**
 * A new member name for the node `name`: `<name>.<6 hex>`. It is new at each start, because serf quits
 * when it sees one member name at two addresses.
 */
export const newMemberId = (name: string): string => `${name}.${randomBytes(3).toString('hex')}`
