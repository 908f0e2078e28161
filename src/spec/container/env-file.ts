import type { ConfigProblem } from '../yaml/config-error.ts'
import { interpolationWarning } from './variables.ts'

/** A variable of an env_file; `value` undefined: taken from the node's environment. */
export type EnvLine = { name: string; value: string | undefined; line: number }

type Tell = Record<'report' | 'warn', (problem: ConfigProblem) => void> & {
  /** Puts in the variables of values that are not in single quotes; absent: they stay as written. */
  replace?(value: string, before: readonly EnvLine[]): string
}

/**
 * Reads an env_file as Compose does. No message shows a word of the file: what looks like a name may be
 * a piece of a password.
 */
export const parseEnvFile = (
  file: string,
  text: string,
  { report, warn, replace }: Tell,
): EnvLine[] => {
  const whole = text.replace(/^\ufeff/, '').replaceAll('\r\n', '\n')
  const found: EnvLine[] = []
  let open: Continuation
  for (let at = 0, line = 1; at < whole.length; ) {
    const read = readStatement(whole, at, open)
    if (read.problem !== undefined) report({ file, line, message: read.problem })
    if (read.warning !== undefined && !replace) warn({ file, line, message: read.warning })
    if (read.variable !== undefined) {
      const { value, isLiteral, ...rest } = read.variable
      const isReplaced = replace && value !== undefined && !isLiteral
      found.push({ ...rest, value: isReplaced ? replace(value, found) : value, line })
    }
    open = read.open
    line += whole.slice(at, read.end).split('\n').length
    at = read.end + 1
  }
  return found
}

/** What begins at a line's start; `end` is where its last line ends. */
type Statement = {
  end: number
  open?: Continuation
  /** `isLiteral`: in single quotes. */
  variable?: Omit<EnvLine, 'line'> & { isLiteral?: boolean }
  problem?: string
  warning?: string | undefined
}

const EXPORT = /^\s*(?:export\s+(?!=))?/
const EQUALS = /^([^\s=\p{Cc}"':][^\s=\p{Cc}"']{0,254})\s*=\s*/u
// `NAME: value` is one too, but `Some:Name=value` has a colon in its name and `http://` is an address.
const COLON = /^([\p{L}\p{N}_.[\]-]{1,255})\s*:(?!\/\/|[\p{L}\p{N}_.[\]:-]+=)\s*/u
const BARE = /^(\S{1,255})\s*$/

const NO_NAME =
  'found no name of a variable, expected NAME=value; a value of several lines belongs in quotes'
const NOT_CLOSED = 'found a quote that is not closed, expected another at the end of the value'
const COMMENT = 'the comment is the value here, as in Compose; move it to a line of its own'

const readStatement = (text: string, start: number, open: Continuation): Statement => {
  const end = endOfLine(text, start)
  const written = text.slice(start, end).replace(EXPORT, '')
  if (/^(#|$)/.test(written)) return { end, open: open === 'refused' ? open : undefined }
  // The other lines of a value that was refused need no message of their own.
  const refused: Statement = {
    end,
    open: 'refused',
    ...(open !== 'refused' && { problem: NO_NAME }),
  }
  const isInside = open === 'pem' || open === 'refused'
  const [before, name] = (isInside ? null : COLON.exec(written)) ?? EQUALS.exec(written) ?? []
  if (before === undefined || name === undefined) {
    const [, bare = ''] = BARE.exec(written) ?? []
    if (isValueFragment(bare, open)) return refused
    return { end, variable: { name: bare, value: undefined } }
  }
  const rest = written.slice(before.length).trimEnd()
  if (name.includes('://') || isBase64Padding(name, rest, open)) return refused
  if (/^['"]/.test(rest)) return readQuoted(text, end - written.length + before.length, name)
  const value = rest.replace(/\s#.*$/s, '').trimEnd()
  const isComment = /\s$/.test(before) && value.startsWith('#')
  return {
    end,
    open: continuationAfter(value),
    variable: { name, value },
    warning: isComment ? COMMENT : literally(interpolationWarning(value)),
  }
}

const readQuoted = (text: string, start: number, name: string): Statement => {
  const read = parseQuotedValue(text, start)
  const ownEnd = endOfLine(text, start)
  if (read !== undefined && isLast(text, read)) {
    const raw = text.slice(start + 1, read.end)
    const isLiteral = text[start] === "'"
    const warning = isLiteral
      ? undefined
      : literally(interpolationWarning(raw.replace(/\\./gs, '')))
    return {
      end: endOfLine(text, read.end),
      variable: { name, value: read.value, isLiteral },
      warning,
    }
  }
  // A path of Windows may end in a backslash, which is not meant for the quote then.
  const [, literal] = /^'([^']*)'\s*(?:#|$)/.exec(text.slice(start, ownEnd)) ?? []
  if (literal !== undefined)
    return { end: ownEnd, variable: { name, value: literal, isLiteral: true } }
  if (read === undefined) return { end: ownEnd, open: 'refused', problem: NOT_CLOSED }
  const lines = text.slice(start, read.end).split('\n').length - 1
  const where = lines === 0 ? '' : ` ${lines} line${lines === 1 ? '' : 's'} below`
  const problem = `found text after the closing quote${where}, expected the end of the line`
  return { end: endOfLine(text, read.end), open: 'refused', problem }
}

const literally = (dollars: string | undefined): string | undefined =>
  dollars && `${dollars}; if it is meant literally, put it in single quotes`

/** Whether nothing but a comment follows the closing quote. */
const isLast = (text: string, { end }: QuotedValue): boolean =>
  /^\s*(?:#|$)/.test(text.slice(end + 1, endOfLine(text, end)))

const endOfLine = (text: string, at: number): number => {
  const end = text.indexOf('\n', at)
  return end < 0 ? text.length : end
}

/** A value of an env_file and where it ends: at its closing quote, or at the end of its line. */
export type QuotedValue = { value: string; end: number }

/** The value that begins with the quote at `start`, over as many lines as it takes. */
export const parseQuotedValue = (text: string, start: number): QuotedValue | undefined => {
  const quote = text[start]
  let at = start + 1
  while (at < text.length && text[at] !== quote) at += text[at] === '\\' ? 2 : 1
  if (at >= text.length) return undefined
  const inner = text.slice(start + 1, at)
  return { value: quote === "'" ? inner.replace(PAIR, escapedQuote) : unescaped(inner), end: at }
}

const PAIR = /\\./gs

const escapedQuote = (pair: string): string => (pair === "\\'" ? "'" : pair)

const unescaped = (inner: string): string =>
  inner.replace(/\\(?:0([0-3][0-7]{2})|.)/gs, (pair: string, octal?: string) =>
    octal === undefined || octal === '000'
      ? (ESCAPES[pair[1]!] ?? pair)
      : String.fromCharCode(Number.parseInt(octal, 8)),
  )

const ESCAPES: Record<string, string> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
  $: '$',
}

/**
 * Whether the lines after a value may still belong to it, though it has no quotes. `refused`: one
 * of them was found already.
 */
export type Continuation = 'long' | 'words' | 'joined' | 'pem' | 'refused' | undefined

/** What an unquoted value leaves open: it was wrapped, or goes on after a backslash. */
export const continuationAfter = (value: string): Continuation => {
  if (value.endsWith('\\')) return 'joined'
  if (/^-----BEGIN (?!.*-----END )/.test(value)) return 'pem'
  if (/[\w+/-]{32}$/.test(value)) return 'long'
  return /\s/.test(value) ? 'words' : undefined
}

/** Whether a `NAME` without a value is a part of some value, and not to be taken for a name. */
export const isValueFragment = (name: string, open: Continuation): boolean => {
  if (!/^[\p{L}_][\p{L}\p{N}_.[\]-]*$/u.test(name)) return true
  if (name.split(/[_.-]/).some((word) => word.length > LONGEST_WORD)) return true
  if (open === 'words') return /^\p{L}\p{Ll}+$/u.test(name)
  if (open === 'joined') return !/^[A-Z][A-Z0-9_]*$/.test(name)
  return open === 'long' ? !USUAL.test(name) : open !== undefined
}

/** As isNoBareName, for `NAME=` with nothing, or only another `=`, behind it: the end of base64. */
export const isBase64Padding = (name: string, rest: string, open: Continuation): boolean => {
  if (rest !== '' && rest !== '=') return false
  if (/^[A-Za-z0-9+/]*[+/][A-Za-z0-9+/]*$/.test(name) && rest === '=') return true
  const isWhole = (name.length + 1 + rest.length) % 4 === 0 && /^[A-Za-z0-9+/]+$/.test(name)
  return open !== undefined && isWhole && (rest === '=' || !USUAL.test(name))
}

const LONGEST_WORD = 32

// NAME_2, name, some_name or someName; a piece of base64 is hardly ever one of these.
const USUAL = /^(?:[A-Z][A-Z0-9_]*|[a-z][a-z0-9]*(?:_[a-z0-9]+)+|[a-z]{2,}(?:[A-Z][a-z]+)*)$/
