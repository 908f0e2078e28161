import { createHash } from 'node:crypto'
import { formatStep } from '../../lib/steps.ts'
import { ClusterError } from '../cluster-error.ts'
import { clusterId, SECRET_BYTES } from './secret.ts'

/** A member's gossip address (`host:port`), and its peer port unless that is the default. */
export type Seed = { address: string; peer_port?: number }

/** Everything a node needs to join: the cluster secret, the key epoch and some seeds. */
type JoinToken = { secret: Buffer; epoch: number; seeds: Seed[] }

/** The raw parts of a token. `body` is the text that the checksum covers. */
type TokenParts = {
  id: string
  secret: string
  epoch: string
  seeds: string[]
  body: string
  sum: string
}

const ID_LENGTH = 16
const SECRET_LENGTH = 43
const CHECKSUM_LENGTH = 8
const SEEDS_PATTERN = /^(?:(\d{1,6})@)?([A-Za-z0-9.:+[\]_~-]*)$/

// Detects typos and truncated pastes. The first 32 bits of SHA-256 do that as well as a CRC.
const checksum = (text: string): string =>
  createHash('sha256').update(text).digest('hex').slice(0, 8)

/**
 * Encodes `SN1-<cluster id>-<secret>-<key epoch>@<seeds>-<checksum>`.
 *
 * - The cluster id is 16 hex digits, and the secret is 43 characters of base64url.
 * - Key epoch 0 is omitted together with its `@`.
 * - Seeds are `host:port` or `host:port~peerport`, and there may be none. They are separated by `+`
 *   because a comma separates the entries of PEER.
 * - The checksum is 8 hex digits over everything before it.
 */
export const encodeToken = ({ secret, epoch, seeds }: JoinToken): string => {
  const seedList = seeds.map(({ address, peer_port }) =>
    peer_port === undefined ? address : `${address}~${peer_port}`,
  )
  const location = `${epoch === 0 ? '' : `${epoch}@`}${seedList.join('+')}`
  const body = `SN1-${clusterId(secret)}-${secret.toString('base64url')}-${location}`
  return `${body}-${checksum(body)}`
}

/** Throws the ClusterError `token`, which says what is wrong without quoting the secret. */
export const decodeToken = (text: string): JoinToken => {
  const parts = splitToken(text.trim())
  if ('problem' in parts) throw invalidToken(parts.problem)
  const secret = Buffer.from(parts.secret, 'base64url')
  const typo = findTypo(parts, secret)
  if (typo !== undefined) throw invalidToken(typo)
  return { secret, epoch: Number(parts.epoch), seeds: parts.seeds.map(parseSeed) }
}

const invalidToken = (problem: string): ClusterError =>
  new ClusterError('token', `join token: ${problem}; ${formatStep(PRINT_TOKEN)}`)

const PRINT_TOKEN = { text: 'print a complete one with', command: 'serfnode token', is_local: true }

/** A typo in a hash changes at most this many characters. A wrong input changes nearly all. */
const MAX_TYPO_CHARACTERS = 2

/** Finds the mistyped part. The cluster id serves as a checksum of the secret alone. */
const findTypo = ({ id, secret: text, body, sum }: TokenParts, secret: Buffer) => {
  const isWellFormed = secret.length === SECRET_BYTES && secret.toString('base64url') === text
  const expectedId = isWellFormed ? clusterId(secret) : ''
  if (id !== expectedId) {
    return isWellFormed && countDifferences(id, expectedId) <= MAX_TYPO_CHARACTERS
      ? 'its cluster id is mistyped'
      : 'its secret is mistyped'
  }
  const expected = checksum(body)
  if (sum === expected) return undefined
  return countDifferences(sum, expected) <= MAX_TYPO_CHARACTERS
    ? 'its checksum is mistyped'
    : 'its seeds are mistyped, or a part of them is missing'
}

const countDifferences = (a: string, b: string): number =>
  [...a].filter((character, index) => character !== b[index]).length

const parseSeed = (text: string): Seed => {
  const [address = '', port] = text.split('~')
  return port === undefined ? { address } : { address, peer_port: Number(port) }
}

/**
 * Splits a token, or describes its syntax error without quoting the secret. The secret and the seeds
 * may contain dashes, so the parts are found by their lengths.
 */
const splitToken = (text: string): TokenParts | { problem: string } => {
  if (!text.startsWith('SN1-')) {
    const isOtherVersion = /^SN\d+-/i.test(text)
    return {
      problem: isOtherVersion
        ? 'only tokens that begin with SN1- are supported'
        : 'its beginning, SN1-, is missing',
    }
  }
  const [id = '', ...afterIdParts] = text.slice(4).split('-')
  const afterId = afterIdParts.join('-')
  if (!/^[0-9a-f]{16}$/.test(id)) return { problem: describeBadId(id, afterIdParts.length > 0) }
  if (afterId === '') return { problem: describeTruncation('cluster id', ID_LENGTH, ID_LENGTH) }
  const secret = afterId.slice(0, SECRET_LENGTH)
  if (afterId.length <= SECRET_LENGTH)
    return { problem: describeTruncation('secret', secret.length, SECRET_LENGTH) }
  if (!/^[\w-]+$/.test(secret)) return { problem: 'its secret has an invalid character' }
  if (afterId[SECRET_LENGTH] !== '-')
    return { problem: `its secret does not have ${SECRET_LENGTH} characters` }

  const rest = afterId.slice(SECRET_LENGTH + 1)
  const lastDash = rest.lastIndexOf('-')
  const sum = rest.slice(lastDash + 1)
  if (lastDash < 0 || !/^[0-9a-f]{8}$/.test(sum))
    return { problem: describeBadChecksum(lastDash < 0 ? undefined : sum) }
  const [, epoch = '0', seedList] = SEEDS_PATTERN.exec(rest.slice(0, lastDash)) ?? []
  if (seedList === undefined) return { problem: 'its seeds have an invalid character' }
  const seeds = seedList.split('+').filter((seed) => seed !== '')
  return { id, secret, epoch, seeds, body: text.slice(0, -CHECKSUM_LENGTH - 1), sum }
}

const describeTruncation = (part: string, actual: number, expected: number): string =>
  actual === expected
    ? `it is truncated after its ${part}`
    : `it is truncated in its ${part} (${actual} of ${expected} characters)`

const describeBadId = (id: string, hasMoreParts: boolean): string =>
  hasMoreParts || id.length >= ID_LENGTH
    ? `its cluster id is wrong, expected ${ID_LENGTH} digits of 0-9 and a-f`
    : describeTruncation('cluster id', id.length, ID_LENGTH)

const describeBadChecksum = (sum: string | undefined): string => {
  if (sum === undefined) return 'it is truncated in its seeds, the checksum is missing'
  if (/^[0-9a-f]{0,7}$/.test(sum))
    return describeTruncation('checksum', sum.length, CHECKSUM_LENGTH)
  return sum.length === CHECKSUM_LENGTH
    ? `its checksum is wrong, expected ${CHECKSUM_LENGTH} digits of 0-9 and a-f`
    : 'its checksum is missing or followed by other text'
}
