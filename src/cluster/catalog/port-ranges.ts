import type { Ports } from './node-info.ts'
import { decodePorts, encodePort, sortedPortKeys } from './ports.ts'

/** The limit for a node's ports in the tag encoding of ports.ts: about 1,300 ports. */
export const MAX_PORTS_BYTES = 16_384

/** The ports that can be advertised: those that can be encoded, lowest first, up to the limit. */
export const advertisablePorts = (ports: Ports): Ports => {
  let bytesLeft = MAX_PORTS_BYTES
  const keys = sortedPortKeys(ports).filter((key) => {
    const entry = encodePort(key, ports[key] ?? [])
    if (entry === undefined) return false
    bytesLeft -= entry.length + 1
    return bytesLeft >= 0
  })
  return Object.fromEntries(keys.map((key) => [key, ports[key] ?? []]))
}

/**
 * A shorter form of the tag encoding, used in query answers. A port that is advertised under its
 * own number is `53u`, a range of such ports is `10000-10099u`, and others stay `15672t32768`.
 */
export const encodeRanges = (ports: Ports): string => {
  const ranges: { first: number; last: number; protocol: string }[] = []
  const remapped: string[] = []
  for (const protocol of ['tcp', 'udp']) {
    for (const key of sortedPortKeys(ports).filter((key) => key.endsWith(protocol))) {
      const advertised = ports[key] ?? []
      const port = Number.parseInt(key, 10)
      const range = ranges.at(-1)
      if (advertised.length !== 1 || advertised[0] !== String(port)) {
        remapped.push(encodePort(key, advertised) ?? '')
      } else if (range?.protocol === protocol && range.last === port - 1) range.last = port
      else ranges.push({ first: port, last: port, protocol })
    }
  }
  const encodedRanges = ranges.map(
    ({ first, last, protocol }) => `${first === last ? first : `${first}-${last}`}${protocol[0]}`,
  )
  return [...encodedRanges, ...remapped].filter(Boolean).join('|')
}

const RANGE_PATTERN = /^(\d{1,5})(?:-(\d{1,5}))?([tu])$/

/** Returns undefined if an entry is malformed or a port occurs twice. */
export const decodeRanges = (encoded: string): Ports | undefined => {
  let expanded = ''
  for (const entry of encoded.split('|')) {
    const [, first, last, protocol] = RANGE_PATTERN.exec(entry) ?? []
    if (first === undefined) expanded += `|${entry}`
    else if (last === undefined) expanded += `|${first}${protocol}${first}`
    else if (Number(last) <= Number(first)) return undefined
    else {
      // The input is untrusted: a few characters must not expand to megabytes.
      for (
        let port = Number(first);
        port <= Number(last) && expanded.length <= MAX_PORTS_BYTES;
        port++
      ) {
        expanded += `|${port}${protocol}${port}`
      }
    }
    if (expanded.length > MAX_PORTS_BYTES) return undefined
  }
  return decodePorts(expanded.slice(1))
}
