import { isIP } from 'node:net'
import { parseDuration, parseSize } from '../units.ts'
import { isPrintable } from './sanitize.ts'
import { suggest } from './suggest.ts'
import { NOT_REPLACED } from './typos.ts'
import { Hint, scalar, type ValueParser } from './value-parser.ts'

const STRING_OR_NUMBER = { type: ['string', 'number'] }

/** Any string of at most `maxBytes`. A number is kept as it was written. */
export const string = (expected: string, maxBytes = 32_768): ValueParser<string> =>
  scalar({
    expected,
    schema: { type: ['string', 'number', 'boolean'] },
    parse: (text) => (Buffer.byteLength(text) <= maxBytes ? text : undefined),
  })

/** A non-empty string of at most `maxBytes`, without line breaks or control characters. */
export const singleLine = (expected: string, maxBytes: number): ValueParser<string> =>
  scalar({
    expected,
    schema: STRING_OR_NUMBER,
    parse: (text) => {
      const trimmed = text.trim()
      const fits = trimmed !== '' && Buffer.byteLength(trimmed) <= maxBytes && isPrintable(trimmed)
      return fits ? trimmed : undefined
    },
  })

export const matching = (expected: string, pattern: RegExp): ValueParser<string> =>
  scalar({
    expected,
    schema: { ...STRING_OR_NUMBER, pattern: pattern.source },
    parse: (text) => (pattern.test(text) ? text : undefined),
  })

/** Also accepts `yes`, `y`, `on` and `1`, as Compose or the YAML parser of Serfnode 2015 do. */
export const boolean: ValueParser<boolean> = scalar({
  expected: 'true or false',
  schema: { type: 'boolean' },
  parse: (text) => BOOLEANS.get(text.toLowerCase()),
})

export const BOOLEANS = new Map([
  ...['true', 'yes', 'y', 'on', '1'].map((word) => [word, true] as const),
  ...['false', 'no', 'n', 'off', '0'].map((word) => [word, false] as const),
])

export const oneOf = <T extends string>(
  words: readonly T[],
  expected = `${words.slice(0, -1).join(', ')} or ${words.at(-1)}`,
): ValueParser<T> =>
  scalar({
    expected,
    schema: { enum: words },
    parse: (text) => {
      const hint = suggest(text, words).replace(/^; /, '')
      return words.find((word) => word === text) ?? (hint ? new Hint(hint) : undefined)
    },
  })

/** An integer from 1 to `max`. */
export const count = (max: number): ValueParser<number> =>
  scalar({
    expected: `a number from 1 to ${max}`,
    schema: { type: 'integer', minimum: 1, maximum: max },
    parse: (text) => {
      const number = /^\d{1,9}$/.test(text) ? Number(text) : 0
      return number >= 1 && number <= max ? number : undefined
    },
  })

export const portNumber = (min: 0 | 1): ValueParser<number> =>
  scalar({
    expected: `a port from ${min} to 65535`,
    schema: { type: 'integer', minimum: min, maximum: 65_535 },
    parse: (text) => parsePort(text, min),
  })

export const parsePort = (text: string, min = 1): number | undefined => {
  const port = /^\d{1,5}$/.test(text) ? Number(text) : -1
  return port >= min && port <= 65_535 ? port : undefined
}

/** An IP address that can be advertised to other nodes. */
export const address: ValueParser<string> = scalar({
  expected: 'an IP address that other nodes can reach',
  parse: (text) => {
    if (isIP(text) === 0) return new Hint('names are not resolved here')
    return UNROUTABLE.test(text) ? undefined : text
  },
})

// Unspecified, loopback, link-local and multicast: other nodes reject a member that advertises
// these.
const UNROUTABLE = /^(0\.|127\.|169\.254\.|22[4-9]\.|2[3-5]\d\.|::1?$|fe[89ab]|ff|::ffff:)/i

export const absolutePath: ValueParser<string> = scalar({
  expected: 'an absolute path',
  parse: (text) => (text.startsWith('/') ? text : undefined),
})

/** Parses `10s` or `1m30s` into milliseconds. */
export const duration: ValueParser<number> = scalar({
  expected: 'a duration such as 10s or 1m30s',
  schema: { type: 'string', pattern: '^(\\d+(\\.\\d+)?(ms|s|m|h))+$' },
  parse: (text) => {
    if (/^\d+$/.test(text)) return new Hint(`add the unit: ${text}s`)
    const ms = parseDuration(text, 'ms', { units: ['ms', 's', 'm', 'h'] })
    if (ms === undefined) return undefined
    return ms <= MAX_DURATION_MS ? Math.round(ms) : new Hint('24h at most')
  },
})

const MAX_DURATION_MS = 24 * 3_600_000

/** Parses a size such as `256m` into bytes. */
const sizeParser = (minBytes: number, expected: string): ValueParser<number> =>
  scalar({
    expected,
    schema: { type: ['string', 'integer'], pattern: '^\\d+(\\.\\d+)? ?([kKmMgG]?i?[bB]?)?$' },
    parse: (text) => {
      const total = Math.round(parseSize(text, 'g') ?? Number.NaN)
      return total >= minBytes && Number.isSafeInteger(total) ? total : undefined
    },
  })

/** Docker rejects memory limits below 6 MiB. */
export const memoryLimit = sizeParser(
  6 * 1024 ** 2,
  'an amount of memory such as 256m, 6m at least',
)
export const byteSize = sizeParser(1, 'an amount of memory such as 64m')

export const cpuCount: ValueParser<number> = scalar({
  expected: 'a number of CPUs such as 0.5',
  schema: { type: ['number', 'string'] },
  parse: (text) => {
    const cpus = /^\d{0,4}(\.\d{1,9})?$/.test(text) && text !== '' ? Number(text) : 0
    return cpus >= 0.001 ? cpus : undefined
  },
})

/** Normalizes `term` to `SIGTERM`. A number such as `15` is kept. */
export const signal: ValueParser<string> = scalar({
  expected: 'a signal such as SIGTERM',
  schema: STRING_OR_NUMBER,
  parse: (text) => {
    if (/^\d+$/.test(text)) return Number(text) >= 1 && Number(text) <= 64 ? text : undefined
    const name = text.toUpperCase().replace(/^(SIG)?/, 'SIG')
    if (/^SIGRT(MIN(\+\d{1,2})?|MAX(-\d{1,2})?)$/.test(name) || SIGNALS.includes(name)) return name
    const hint = suggest(name, SIGNALS).replace(/^; /, '')
    return hint ? new Hint(hint) : undefined
  },
})

const SIGNALS =
  'HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS'
    .split(' ')
    .map((name) => `SIG${name}`)

/** Normalizes `net_admin` and `CAP_NET_ADMIN` to `NET_ADMIN`. */
export const capability: ValueParser<string> = scalar({
  expected: 'a capability such as NET_ADMIN',
  parse: (text) => {
    const name = text.toUpperCase().replace(/^CAP_/, '')
    return /^[A-Z][A-Z_]{1,30}$/.test(name) ? name : undefined
  },
})

/** A Docker image reference or image id. */
export const imageName: ValueParser<string> = scalar({
  expected: 'an image name such as nginx:1.27',
  parse: (text) => {
    if (text.length <= 500 && IMAGE.test(text)) return text
    if (text.includes('$')) return new Hint(NOT_REPLACED)
    return /[A-Z]/.test(text) && IMAGE.test(text.toLowerCase())
      ? new Hint('image names must be lower case')
      : undefined
  },
})

const IMAGE = new RegExp(
  [
    '^(?:sha256:[0-9a-f]{64}$|',
    // host[:port]/
    '(?:[a-zA-Z0-9](?:[a-zA-Z0-9.-]*[a-zA-Z0-9])?(?::\\d{1,5})?/)?',
    // repository path
    '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*(?:/[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*)*',
    '(?::[\\w][\\w.-]{0,127})?(?:@sha256:[0-9a-f]{64})?$)',
  ].join(''),
)

/** A path inside the project, or an absolute path in the image. */
export const filePath = scalar({
  expected: 'a path relative to serfnode.yml, or an absolute path',
  parse: (text) => {
    if (text.trim() === '') return undefined
    return text.split('/').includes('..') ? new Hint('the path must not contain ..') : text
  },
})
