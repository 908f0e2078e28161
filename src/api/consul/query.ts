// The parameters that all of Consul's routes share. What cannot be honoured is refused, not ignored.

import { DATACENTER } from '../../cluster/catalog/consul/names.ts'
import { parseDuration } from '../../spec/units.ts'

/** Consul answers an error with a status and one line of text. */
export class ConsulError extends Error {
  readonly status: number
  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

export const needsConsensus = (feature: string): ConsulError =>
  new ConsulError(
    400,
    `${feature} needs consensus, which Serfnode does not have: in its store the last writer wins`,
  )

const DEFAULT_WAIT_MS = 300_000
const MAX_WAIT_MS = 600_000
/** They change how a request is answered, but not what the answer is. */
const TRANSPORT_PARAMS = [
  'index',
  'wait',
  'token',
  'stale',
  'consistent',
  'cached',
  'near',
  'pretty',
]

/** Throws ConsulError. */
export const checkQuery = (query: URLSearchParams): void => {
  const dc = query.get('dc')
  if (dc && dc !== DATACENTER) throw new ConsulError(500, 'No path to datacenter')
  if (query.has('stale') && query.has('consistent'))
    throw new ConsulError(400, 'stale and consistent exclude each other')
  if (query.get('filter'))
    throw new ConsulError(
      400,
      'filter expressions are not supported; use tag, node-meta or passing',
    )
  for (const name of ['ns', 'partition', 'peer', 'sameness-group']) {
    if (!['', 'default'].includes(query.get(name) ?? ''))
      throw new ConsulError(400, `${name} is not supported: there is only the default one`)
  }
}

/** `index` is 0 if the request does not block. Throws ConsulError. */
export const parseBlocking = (query: URLSearchParams): { index: number; waitMs: number } => {
  const [index, wait] = [query.get('index') || '0', query.get('wait')]
  if (!/^\d{1,20}$/.test(index)) throw new ConsulError(400, 'Invalid index')
  const waitMs = wait && wait !== '0' ? parseDuration(wait, 'ms') : 0
  if (waitMs === undefined) throw new ConsulError(400, 'Invalid wait time')
  return { index: Number(index), waitMs: Math.min(waitMs || DEFAULT_WAIT_MS, MAX_WAIT_MS) }
}

/** Equal for requests that have the same answer. */
export const toRequestKey = (path: string, query: URLSearchParams): string => {
  const params = [...query].filter(([name]) => !TRANSPORT_PARAMS.includes(name))
  return `${path}?${new URLSearchParams(params)}`
}

/** Throws ConsulError. */
export const parsePassing = (query: URLSearchParams): boolean => {
  const value = query.get('passing')
  if (value === null || /^(0|f|false)$/i.test(value)) return false
  if (/^(|1|t|true)$/i.test(value)) return true
  throw new ConsulError(400, 'Invalid value for ?passing')
}
