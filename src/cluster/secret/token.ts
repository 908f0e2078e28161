import { createHash } from 'node:crypto'
import { ClusterError } from '../membership/cluster-error.ts'
import { clusterId, SECRET_BYTES } from './secret.ts'
import { splitToken, type TokenParts } from './token-parts.ts'

/** Where a member gossips (`host:port`), and its peer port unless that is the usual one. */
export type Seed = { address: string; peer_port?: number }

/** All that a node needs to join: the cluster's secret, its epoch, and where some members are. */
export type JoinToken = { secret: Buffer; epoch: number; seeds: Seed[] }

// Against typing and cut-off pastes; the first 32 bits of SHA-256 are as good as a CRC.
const checksum = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 8)

/**
 * `SN1-<cluster id>-<secret>-<epoch>@<seeds>-<checksum>`: 16 hex digits; 43 characters of
 * base64url; epoch 0 is left out with its `@`; seeds `host:port` or `host:port~peerport`, separated
 * by `+` (a comma separates peers in PEER; there may be none); 8 hex digits over all that precedes.
 */
export const encodeToken = ({ secret, epoch, seeds }: JoinToken): string => {
  const where = seeds.map(({ address, peer_port }) =>
    peer_port === undefined ? address : `${address}~${peer_port}`,
  )
  const at = `${epoch === 0 ? '' : `${epoch}@`}${where.join('+')}`
  const body = `SN1-${clusterId(secret)}-${secret.toString('base64url')}-${at}`
  return `${body}-${checksum(body)}`
}

/** The token of a text. Throws ClusterError `token`, which says what is wrong and no secret. */
export const decodeToken = (text: string): JoinToken => {
  const parts = splitToken(text.trim())
  if ('fault' in parts) throw bad(parts.fault)
  const secret = Buffer.from(parts.secret, 'base64url')
  const fault = faultOf(parts, secret)
  if (fault !== undefined) throw bad(fault)
  return { secret, epoch: Number(parts.epoch), seeds: parts.seeds.map(seedOf) }
}

const bad = (what: string): ClusterError =>
  new ClusterError('token', `join token: ${what}; print a whole one with: serfnode token`)

/** So many characters are a slip of the hand; of a wrong whole nearly all differ. */
const SLIP = 2

/** The part that does not fit the others; the cluster id is a check of the secret alone. */
const faultOf = ({ id, secret: text, body, sum }: TokenParts, secret: Buffer) => {
  const isWhole = secret.length === SECRET_BYTES && secret.toString('base64url') === text
  const expectedId = isWhole ? clusterId(secret) : ''
  if (id !== expectedId) {
    return isWhole && differences(id, expectedId) <= SLIP
      ? 'its cluster id is mistyped'
      : 'its secret is mistyped'
  }
  const expected = checksum(body)
  if (sum === expected) return undefined
  return differences(sum, expected) <= SLIP
    ? 'its checksum is mistyped'
    : 'its seeds are mistyped, or a part of them is missing'
}

const differences = (one: string, other: string): number =>
  [...one].filter((character, at) => character !== other[at]).length

const seedOf = (text: string): Seed => {
  const [address = '', port] = text.split('~')
  return port === undefined ? { address } : { address, peer_port: Number(port) }
}
