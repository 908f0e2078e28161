import type { Ports } from '../../cluster/catalog/node-info.ts'

/** Ports as `80`, `8080->80` or `53/udp`. `more` counts ports of which only the number is known. */
export const formatPorts = (ports: Ports, more = 0): string => {
  const known = Object.entries(ports).flatMap(([key, published]) => {
    const [internal, protocol] = key.split('/')
    const suffix = protocol === 'tcp' ? '' : `/${protocol}`
    return published.map((port) => (port === internal ? port : `${port}->${internal}`) + suffix)
  })
  return known.join(', ') + (more > 0 ? ` and ${more} more` : '')
}

/** `a, b, c and 2 more`. */
export const formatList = (names: readonly string[], max: number): string =>
  names.length <= max
    ? names.join(', ')
    : `${names.slice(0, max).join(', ')} and ${names.length - max} more`

/** An ISO 8601 time without its milliseconds. */
export const formatUtc = (time: string): string => `${time.slice(0, 19)}Z`
