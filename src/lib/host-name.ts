// Names that the default hosts files of Linux, Docker and macOS define.
const RESERVED_NAMES = new Set([
  'localhost',
  'localhost4',
  'localhost6',
  'broadcasthost',
  'ip6-localhost',
  'ip6-loopback',
  'ip6-localnet',
  'ip6-mcastprefix',
  'ip6-allnodes',
  'ip6-allrouters',
  'ip6-allhosts',
])

/** Whether a name refers to the local machine, like `localhost`. Case-insensitive. */
export const isReservedName = (name: string): boolean => {
  const lower = name.toLowerCase()
  return RESERVED_NAMES.has(lower) || lower.startsWith('localhost.') || lower.endsWith('.localhost')
}

/**
 * Whether a role or alias may become a host name: a single label of letters, digits, `-` and `_`
 * (for the 2015 default `no_role`). Dots are rejected so that no member can take over an external
 * name, and numbers because resolvers read `10` as the address 0.0.0.10.
 */
export const isHostName = (name: string): boolean =>
  /^[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?$/i.test(name) &&
  !/^(?:\d+|0x[0-9a-f]*)$/i.test(name) &&
  !isReservedName(name)
