import { asString, type ComposeMapping, type ComposeValue, isMapping } from './compose-value.ts'

const PORT =
  /^(?:(?:\[([0-9a-f:.%]+)\]|([^:]*)):)?(?:(\d*(?:-\d+)?):)?(\d+(?:-\d+)?)(?:\/(tcp|udp|sctp))?$/i

/** `127.0.0.1:8080-8081:80-81/tcp` as one map a port; undefined: it is no port. */
export const normalizePort = (tree: ComposeValue): ComposeMapping[] | undefined => {
  if (isMapping(tree)) return [longPort(tree)]
  const [, six, four, outside = '', inside = '', protocol = 'tcp'] = PORT.exec(asString(tree)) ?? []
  // Without an address, `8080:80` has its first part there.
  const isShort =
    six === undefined && four !== undefined && outside === '' && /^\d*(-\d+)?$/.test(four)
  const host_ip = six ?? (isShort ? '' : (four ?? ''))
  const published = isShort ? four : outside
  if (inside === '') return undefined
  const [first = 0, last = first] = inside.split('-').map(Number)
  const [from = 0, to = from] = published === '' ? [] : published.split('-').map(Number)
  const count = last - first + 1
  const isOne = count === 1 && to > from
  if (count < 1 || last > 65_535 || to > 65_535 || to < from) return undefined
  if (published !== '' && !isOne && to - from + 1 !== count) return undefined
  return Array.from({ length: count }, (_, at) => ({
    mode: 'ingress',
    ...(host_ip !== '' && { host_ip }),
    target: first + at,
    ...(published !== '' && { published: isOne ? published : `${from + at}` }),
    protocol: protocol.toLowerCase(),
  }))
}

const longPort = ({ published, ...rest }: ComposeMapping): ComposeMapping => ({
  mode: 'ingress',
  protocol: 'tcp',
  ...rest,
  target: Number(rest['target']),
  ...(published !== undefined && published !== null && { published: asString(published) }),
})
