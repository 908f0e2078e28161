import type { ConfigProblem } from '../yaml/config-error.ts'
import { interpolationWarning } from './variables.ts'

/** A variable of an env_file. Without a `value`, it is taken from the node's environment. */
export type EnvLine = { name: string; value: string | undefined; line: number }

type EnvFileOptions = Record<'report' | 'warn', (problem: ConfigProblem) => void> & {
  /** Interpolates values that are not in single quotes. If absent, values stay as written. */
  replace?(value: string, before: readonly EnvLine[], line: number): string
}

/**
 * Parses an env_file as Compose does. Messages never quote the file, because what looks like a name
 * may be part of a password.
 */
export const parseEnvFile = (
  file: string,
  text: string,
  { report, warn, replace }: EnvFileOptions,
): EnvLine[] => {
  const content = text.replace(/^\ufeff/, '').replaceAll('\r\n', '\n')
  const variables: EnvLine[] = []
  let continuation: Continuation
  for (let offset = 0, line = 1; offset < content.length; ) {
    const statement = readStatement(content, offset, continuation)
    if (statement.problem !== undefined) report({ file, line, message: statement.problem })
    if (statement.warning !== undefined && !replace)
      warn({ file, line, message: statement.warning })
    if (statement.variable !== undefined) {
      const { name, value, template } = statement.variable
      const isReplaced = replace && template !== undefined
      variables.push({ name, value: isReplaced ? replace(template, variables, line) : value, line })
    }
    continuation = statement.continuation
    line += content.slice(offset, statement.end).split('\n').length
    offset = statement.end + 1
  }
  return variables
}

/** One statement, which may span several lines. `end` is the end of its last line. */
type Statement = {
  end: number
  continuation?: Continuation
  /** `template` is the value as it is interpolated; one in single quotes has none. */
  variable?: Omit<EnvLine, 'line'> & { template?: string }
  problem?: string
  warning?: string | undefined
}

const EXPORT = /^\s*(?:export\s+(?!=))?/
const EQUALS = /^([^\s=\p{Cc}"':][^\s=\p{Cc}"']{0,254})\s*=\s*/u
// `NAME: value` is an assignment too, but `Some:Name=value` has a colon in its name and `http://`
// is a URL.
const COLON = /^([\p{L}\p{N}_.[\]-]{1,255})\s*:(?!\/\/|[\p{L}\p{N}_.[\]:-]+=)\s*/u
/** The heading of an INI file, which Compose skips. */
const SECTION = /^\[[\w.-]+\]\s*$/
const BARE = /^(\S{1,255})\s*$/

const NO_NAME = 'found no variable name, expected NAME=value; a multi-line value must be quoted'
const NOT_CLOSED = 'found a quote that is not closed, expected another at the end of the value'
const COMMENT = 'this comment becomes the value, as in Compose; move it to a line of its own'

const readStatement = (text: string, start: number, continuation: Continuation): Statement => {
  const end = endOfLine(text, start)
  const line = text.slice(start, end).replace(EXPORT, '')
  if (/^(#|$)/.test(line))
    return { end, continuation: continuation === 'refused' ? continuation : undefined }
  if (SECTION.test(line) && continuation === undefined) return { end }
  // Only the first line of a rejected multi-line value is reported.
  const refused: Statement = {
    end,
    continuation: 'refused',
    ...(continuation !== 'refused' && { problem: NO_NAME }),
  }
  const isInside = continuation === 'pem' || continuation === 'refused'
  const [prefix, name] = (isInside ? null : COLON.exec(line)) ?? EQUALS.exec(line) ?? []
  if (prefix === undefined || name === undefined) {
    const [, bare = ''] = BARE.exec(line) ?? []
    if (isValueFragment(bare, continuation)) return refused
    return { end, variable: { name: bare, value: undefined } }
  }
  const rest = line.slice(prefix.length).trimEnd()
  if (name.includes('://') || isBase64Padding(name, rest, continuation)) return refused
  if (/^['"]/.test(rest)) return readQuoted(text, end - line.length + prefix.length, name)
  const value = rest.replace(/\s#.*$/s, '').trimEnd()
  const isComment = /\s$/.test(prefix) && value.startsWith('#')
  return {
    end,
    continuation: continuationAfter(value),
    variable: { name, value, template: value },
    warning: isComment ? COMMENT : suggestSingleQuotes(interpolationWarning(value)),
  }
}

const readQuoted = (text: string, start: number, name: string): Statement => {
  const quoted = parseQuotedValue(text, start)
  const firstLineEnd = endOfLine(text, start)
  if (quoted !== undefined && endsLine(text, quoted)) {
    const raw = text.slice(start + 1, quoted.end)
    const isLiteral = text[start] === "'"
    const warning = isLiteral
      ? undefined
      : suggestSingleQuotes(interpolationWarning(raw.replace(/\\./gs, '')))
    return {
      end: endOfLine(text, quoted.end),
      variable: { name, value: quoted.value, ...(!isLiteral && { template: toTemplate(raw) }) },
      warning,
    }
  }
  // A Windows path may end in a backslash that is not meant to escape the closing quote.
  const [, literal] = /^'([^']*)'\s*(?:#|$)/.exec(text.slice(start, firstLineEnd)) ?? []
  if (literal !== undefined) return { end: firstLineEnd, variable: { name, value: literal } }
  if (quoted === undefined)
    return { end: firstLineEnd, continuation: 'refused', problem: NOT_CLOSED }
  const lines = text.slice(start, quoted.end).split('\n').length - 1
  const where = lines === 0 ? '' : ` ${lines} line${lines === 1 ? '' : 's'} below`
  const problem = `found text after the closing quote${where}, expected the end of the line`
  return { end: endOfLine(text, quoted.end), continuation: 'refused', problem }
}

const suggestSingleQuotes = (warning: string | undefined): string | undefined =>
  warning && `${warning}; if it is meant literally, put it in single quotes`

/** Whether nothing but a comment follows the closing quote. */
const endsLine = (text: string, { end }: QuotedValue): boolean =>
  /^\s*(?:#|$)/.test(text.slice(end + 1, endOfLine(text, end)))

const endOfLine = (text: string, offset: number): number => {
  const end = text.indexOf('\n', offset)
  return end < 0 ? text.length : end
}

/** An unescaped value and the offset of its closing quote. */
type QuotedValue = { value: string; end: number }

/** Parses the value whose opening quote is at `start`. It may span several lines. */
const parseQuotedValue = (text: string, start: number): QuotedValue | undefined => {
  const quote = text[start]
  let offset = start + 1
  while (offset < text.length && text[offset] !== quote) offset += text[offset] === '\\' ? 2 : 1
  if (offset >= text.length) return undefined
  const inner = text.slice(start + 1, offset)
  return {
    value:
      quote === "'"
        ? inner.replace(ESCAPE_SEQUENCE, unescapeSingleQuote)
        : unescapeDoubleQuoted(inner),
    end: offset,
  }
}

const ESCAPE_SEQUENCE = /\\./gs

const unescapeSingleQuote = (sequence: string): string => (sequence === "\\'" ? "'" : sequence)

const unescapeDoubleQuoted = (inner: string): string =>
  inner.replace(/\\(?:0([0-3][0-7]{2})|.)/gs, (sequence: string, octal?: string) =>
    octal === undefined || octal === '000'
      ? (ESCAPES[sequence[1]!] ?? sequence)
      : String.fromCharCode(Number.parseInt(octal, 8)),
  )

/** An escaped dollar sign starts no variable, so it becomes `$$`. */
const toTemplate = (inner: string): string =>
  unescapeDoubleQuoted(
    inner.replace(ESCAPE_SEQUENCE, (sequence) => (sequence === '\\$' ? '$$' : sequence)),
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
 * Why the next lines may still belong to an unquoted value. `refused` means that such a line has
 * already been reported.
 */
type Continuation = 'long' | 'words' | 'joined' | 'pem' | 'refused' | undefined

/** Guesses whether an unquoted value was wrapped, or continues after a backslash. */
const continuationAfter = (value: string): Continuation => {
  if (value.endsWith('\\')) return 'joined'
  if (/^-----BEGIN (?!.*-----END )/.test(value)) return 'pem'
  if (/[\w+/-]{32}$/.test(value)) return 'long'
  return /\s/.test(value) ? 'words' : undefined
}

/** Whether a bare `NAME` line is more likely a fragment of the previous value. */
const isValueFragment = (name: string, continuation: Continuation): boolean => {
  if (!/^[\p{L}_][\p{L}\p{N}_.[\]-]*$/u.test(name)) return true
  if (name.split(/[_.-]/).some((word) => word.length > MAX_WORD_LENGTH)) return true
  if (continuation === 'words') return /^\p{L}\p{Ll}+$/u.test(name)
  if (continuation === 'joined') return !/^[A-Z][A-Z0-9_]*$/.test(name)
  return continuation === 'long' ? !CONVENTIONAL_NAME.test(name) : continuation !== undefined
}

/** Whether `NAME=` or `NAME==` is more likely the padded last line of a base64 value. */
const isBase64Padding = (name: string, rest: string, continuation: Continuation): boolean => {
  if (rest !== '' && rest !== '=') return false
  if (/^[A-Za-z0-9+/]*[+/][A-Za-z0-9+/]*$/.test(name) && rest === '=') return true
  const isBase64Block = (name.length + 1 + rest.length) % 4 === 0 && /^[A-Za-z0-9+/]+$/.test(name)
  return (
    continuation !== undefined && isBase64Block && (rest === '=' || !CONVENTIONAL_NAME.test(name))
  )
}

const MAX_WORD_LENGTH = 32

// NAME_2, name, some_name or someName; base64 hardly ever looks like these.
const CONVENTIONAL_NAME =
  /^(?:[A-Z][A-Z0-9_]*|[a-z][a-z0-9]*(?:_[a-z0-9]+)+|[a-z]{2,}(?:[A-Z][a-z]+)*)$/
