/** The parts of a token as they are written, and `body`, which the checksum is of. */
export type TokenParts = {
  id: string
  secret: string
  epoch: string
  seeds: string[]
  body: string
  sum: string
}

const ID = 16
const SECRET = 43
const SUM = 8
const SEEDS = /^(?:(\d{1,6})@)?([A-Za-z0-9.:+[\]_~-]*)$/

/**
 * A token in its parts, or what is wrong with its form, in words and without the secret. The secret
 * may hold dashes, and so may a seed: the lengths tell.
 */
export const splitToken = (text: string): TokenParts | { fault: string } => {
  if (!text.startsWith('SN1-')) {
    const isOther = /^SN\d+-/i.test(text)
    return {
      fault: isOther
        ? 'only tokens that begin with SN1- are supported'
        : 'its beginning, SN1-, is missing',
    }
  }
  const [id = '', ...others] = text.slice(4).split('-')
  const afterId = others.join('-')
  if (!/^[0-9a-f]{16}$/.test(id)) return { fault: idFault(id, others.length > 0) }
  if (afterId === '') return { fault: cutShort('cluster id', ID, ID) }
  const secret = afterId.slice(0, SECRET)
  if (afterId.length <= SECRET) return { fault: cutShort('secret', secret.length, SECRET) }
  if (!/^[\w-]+$/.test(secret)) return { fault: 'its secret has an invalid character' }
  if (afterId[SECRET] !== '-') return { fault: `its secret does not have ${SECRET} characters` }

  const rest = afterId.slice(SECRET + 1)
  const at = rest.lastIndexOf('-')
  const sum = rest.slice(at + 1)
  if (at < 0 || !/^[0-9a-f]{8}$/.test(sum)) return { fault: sumFault(at < 0 ? undefined : sum) }
  const [, epoch = '0', where] = SEEDS.exec(rest.slice(0, at)) ?? []
  if (where === undefined) return { fault: 'its seeds have an invalid character' }
  const seeds = where.split('+').filter((seed) => seed !== '')
  return { id, secret, epoch, seeds, body: text.slice(0, -SUM - 1), sum }
}

const cutShort = (part: string, found: number, expected: number): string =>
  found === expected
    ? `it is cut short after its ${part}`
    : `it is cut short in its ${part} (${found} of ${expected} characters)`

const idFault = (id: string, goesOn: boolean): string =>
  goesOn || id.length >= ID
    ? `its cluster id is wrong, expected ${ID} digits of 0-9 and a-f`
    : cutShort('cluster id', id.length, ID)

const sumFault = (sum: string | undefined): string => {
  if (sum === undefined) return 'it is cut short in its seeds, the checksum is missing'
  if (/^[0-9a-f]{0,7}$/.test(sum)) return cutShort('checksum', sum.length, SUM)
  return sum.length === SUM
    ? `its checksum is wrong, expected ${SUM} digits of 0-9 and a-f`
    : 'its checksum is missing, or something is added to it'
}
