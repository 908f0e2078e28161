import { asString, type ComposeMapping, type ComposeValue, isMapping } from './compose-value.ts'

const PORT =
  /^(?:(?:\[([0-9a-f:.%]+)\]|([^:]*)):)?(?:(\d*(?:-\d+)?):)?(\d+(?:-\d+)?)(?:\/(tcp|udp|sctp))?$/i

/**
 * Converts a port such as `127.0.0.1:8080-8081:80-81/tcp` to one long entry per port. Undefined if
 * it is invalid.
 */
export const normalizePort = (port: ComposeValue): ComposeMapping[] | undefined => {
  if (isMapping(port)) return [normalizeLongPort(port)]
  const [, ipv6, ipv4, hostPorts = '', containerPorts = '', protocol = 'tcp'] =
    PORT.exec(asString(port)) ?? []
  // In `8080:80` the address group of the pattern captures the host port.
  const hasNoAddress =
    ipv6 === undefined && ipv4 !== undefined && hostPorts === '' && /^\d*(-\d+)?$/.test(ipv4)
  const host_ip = ipv6 ?? (hasNoAddress ? '' : (ipv4 ?? ''))
  const published = hasNoAddress ? ipv4 : hostPorts
  if (containerPorts === '') return undefined
  const [first = 0, last = first] = containerPorts.split('-').map(Number)
  const [from = 0, to = from] = published === '' ? [] : published.split('-').map(Number)
  const count = last - first + 1
  const isRangeForOnePort = count === 1 && to > from
  if (count < 1 || last > 65_535 || to > 65_535 || to < from) return undefined
  if (published !== '' && !isRangeForOnePort && to - from + 1 !== count) return undefined
  return Array.from({ length: count }, (_, index) => ({
    mode: 'ingress',
    ...(host_ip !== '' && { host_ip }),
    target: first + index,
    ...(published !== '' && { published: isRangeForOnePort ? published : `${from + index}` }),
    protocol: protocol.toLowerCase(),
  }))
}

const normalizeLongPort = ({ published, ...rest }: ComposeMapping): ComposeMapping => ({
  mode: 'ingress',
  protocol: 'tcp',
  ...rest,
  target: Number(rest['target']),
  ...(published !== undefined && published !== null && { published: asString(published) }),
})
