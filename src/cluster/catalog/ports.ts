import { uniq } from 'es-toolkit'
import type { Ports } from './node-info.ts'

// The `ports` tag has the format of the 2015 version: `5672t5672|15672t32768,32769`. Each entry is
// the container port, `t` for TCP or `u` for UDP, and the advertised ports.
const ENTRY_PATTERN = /^(\d{1,5})([tu])(\d{1,5}(?:,\d{1,5})*)$/
const KEY_PATTERN = /^(\d{1,5})\/(tcp|udp)$/

/** Whether `text` is a port number in canonical form: 1 to 65535, no sign, no leading zero. */
export const isPort = (text: string): boolean =>
  /^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535

export const comparePortKeys = (a: string, b: string): number =>
  Number.parseInt(a, 10) - Number.parseInt(b, 10) || (a < b ? -1 : 1)

/** Returns undefined for what the format cannot express: SCTP, no advertised port, or port 0. */
export const encodePort = (key: string, advertised: readonly string[]): string | undefined => {
  const [, containerPort, protocol] = KEY_PATTERN.exec(key) ?? []
  if (
    !containerPort ||
    !isPort(containerPort) ||
    advertised.length === 0 ||
    !advertised.every(isPort)
  )
    return undefined
  return `${containerPort}${protocol === 'udp' ? 'u' : 't'}${uniq(advertised).join(',')}`
}

/** Sorts by number, then protocol, so that the tag does not depend on the order of the keys. */
export const sortedPortKeys = (ports: Ports): string[] => Object.keys(ports).sort(comparePortKeys)

/** Encodes the `ports` tag, omitting ports that the format cannot express. */
export const encodePorts = (ports: Ports): string =>
  sortedPortKeys(ports)
    .flatMap((key) => encodePort(key, ports[key] ?? []) ?? [])
    .join('|')

/** Decodes the `ports` tag. Returns undefined if an entry is malformed or a port occurs twice. */
export const decodePorts = (tag: string): Ports | undefined => {
  const ports = new Map<string, readonly string[]>()
  for (const entry of tag === '' ? [] : tag.split('|')) {
    const [, containerPort = '', protocol, list = ''] = ENTRY_PATTERN.exec(entry) ?? []
    const advertised = uniq(list.split(','))
    const key = `${containerPort}/${protocol === 'u' ? 'udp' : 'tcp'}`
    if (!isPort(containerPort) || !advertised.every(isPort) || ports.has(key)) return undefined
    ports.set(key, Object.freeze(advertised))
  }
  return Object.freeze(Object.fromEntries([...ports].sort(([a], [b]) => comparePortKeys(a, b))))
}
