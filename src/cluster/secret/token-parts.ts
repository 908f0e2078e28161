/** The raw parts of a token. `body` is the text that the checksum covers. */
export type TokenParts = {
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

/**
 * Splits a token, or describes its syntax error without quoting the secret. The secret and the seeds
 * may contain dashes, so the parts are found by their lengths.
 */
export const splitToken = (text: string): TokenParts | { problem: string } => {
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
