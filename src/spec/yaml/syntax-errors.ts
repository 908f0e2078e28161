import { type Document, isCollection, isNode, isPair, isScalar, type Node, visit } from 'yaml'
import { COLON_INSIDE, findUnicodeSpace, NO_BREAK_SPACE } from './typos.ts'

/** What is wrong, in words that say what to change, and where. */
export type SyntaxProblem = { message: string; at: number }

type YamlError = { code: string; message: string; pos: readonly [number, number] }
type Line = { start: number; text: string; indent: number }

/** What the YAML library found, told by its cause: most mistakes show only further down. */
export const explainSyntaxError = (
  text: string,
  error: YamlError,
  document: Document,
): SyntaxProblem => {
  const [at] = error.pos
  const line = lineAt(text, at)
  const found =
    pastedMark(text, line) ??
    strangeSpace(line) ??
    BY_CODE[error.code]?.({ text, at, line, document, told: error.message })
  if (found !== undefined) return found
  // What the library quotes may be a part of a password.
  const told = error.message.replace(/: ".*"$/s, '').replace(/\s+/g, ' ')
  return { at, message: `no valid YAML: ${told.trim()}` }
}

/** `what` is the character at its beginning. */
export const needsQuotes = (what = ''): string =>
  `a value that begins with ${what} must be in quotes`

type Rule = (found: {
  text: string
  at: number
  line: Line
  document: Document
  told: string
}) => SyntaxProblem | undefined

const lineAt = (text: string, at: number): Line => {
  // A mistake that shows at the end of the file belongs to its last line.
  const start = text.lastIndexOf('\n', at - 1) + 1
  const end = text.indexOf('\n', start)
  const whole = text.slice(start, end < 0 ? undefined : end).trimEnd()
  return { start, text: whole, indent: whole.search(/\S|$/) }
}

/** The nearest line above or below that is neither empty nor a comment. */
const nextLine = (text: string, from: Line, step: -1 | 1): Line | undefined => {
  let line = from
  for (;;) {
    const at = step < 0 ? line.start - 1 : text.indexOf('\n', line.start) + 1
    if (at <= 0) return undefined
    line = lineAt(text, at)
    if (/^\s*[^\s#]/.test(line.text)) return line
    if (step > 0 && text.indexOf('\n', line.start) < 0) return undefined
  }
}

/** The key of a line as it may be shown, with the colon when there is one. */
const keyOf = ({ text }: Line): string | undefined =>
  /^\s*(?:- +)*["']?([\w.][\w. /-]{0,40}?)["']?\s*(?::|$)/.exec(text)?.[1]

const pastedMark = (text: string, line: Line): SyntaxProblem | undefined => {
  const first = lineAt(text, text.search(/\S/))
  const fence = [line, first].find((one) => /^\s*(?:```|~~~)/.test(one.text))
  if (fence) return { at: fence.start, message: 'found a Markdown fence; remove this line' }
  if (!/^(?:<{7}|={7}|>{7})/.test(line.text)) return undefined
  return {
    at: line.start,
    message: 'found the mark of a merge conflict; keep one of both versions',
  }
}

const strangeSpace = ({ start, text }: Line): SyntaxProblem | undefined => {
  const at = findUnicodeSpace(text)
  return at < 0 ? undefined : { at: start + at, message: NO_BREAK_SPACE }
}

const firstLetter: Rule = ({ text, at }) => ({ at, message: needsQuotes(text[at]) })

const anchor: Rule = (found) =>
  /anchor/i.test(found.told) ? { at: found.at, message: needsQuotes('&') } : firstLetter(found)

const nested: Rule = (found) => {
  const { text, at, line, told } = found
  if (text[at] === '?') return firstLetter(found)
  if (told.startsWith('A block sequence')) return indentation(found)
  if (/:(?:\s|$)/.test(line.text.slice(at - line.start))) {
    return { at, message: COLON_INSIDE }
  }
  const below = nextLine(text, line, 1)
  const [key, other] = [below && keyOf(below), keyOf(line)]
  if (!below || key === undefined || other === undefined) return undefined
  const message = `"${key}" is indented further than "${other}", expected both alike`
  return { at: below.start + below.indent, message }
}

const noValue: Rule = ({ at, line }) => {
  const begin = { at: Math.max(at, line.start + line.indent) }
  const [, key, next] = /^\s*(?:- +)?["']?([\w.-]{1,40})["']?(.?)/.exec(line.text) ?? []
  if (key === undefined) return undefined
  if (next === ':') return { ...begin, message: `a space is missing after "${key}:"` }
  if (next === '=') return { ...begin, message: `found "${key}=", expected "${key}: "` }
  return { ...begin, message: `a colon is missing after "${key}"` }
}

const indentation: Rule = ({ text, line: found }) => {
  const line = /^\s*#/.test(found.text) ? (nextLine(text, found, 1) ?? found) : found
  const at = line.start + line.indent
  let deeper: number | undefined
  let above = nextLine(text, line, -1)
  for (; above !== undefined && above.indent > line.indent; above = nextLine(text, above, -1)) {
    deeper = Math.min(deeper ?? above.indent, above.indent)
  }
  if (above?.indent === line.indent) {
    const [isItem, wasItem] = [line, above].map((one) => /^\s*-(?:\s|$)/.test(one.text))
    if (isItem === wasItem) return undefined
    const what = isItem ? 'a list item among keys' : 'a key among list items'
    return { at, message: `found ${what}; write "- " before each of them, or before none` }
  }
  const fitting = [above?.indent, deeper].filter((indent) => indent !== undefined)
  const spaces = line.indent === 1 ? 'space' : 'spaces'
  const message = `found ${line.indent} ${spaces} before this, expected ${fitting.join(' or ')} as above`
  return { at, message }
}

const unexpected: Rule = (found) => {
  const { text, at, line, document, told } = found
  // `|` and `>` begin a text on the lines below; there may be hardly anything behind them.
  const [, sign] = /^Block scalar header .*: ([|>])/.exec(told) ?? []
  if (sign !== undefined) return { at: text.lastIndexOf(sign, at), message: needsQuotes(sign) }
  if (text.slice(at - 1, at + 1) === '${') {
    return { at: at - 1, message: 'a value with { in it must be in quotes here' }
  }
  if (/: +$/.test(text.slice(line.start, at))) return firstLetter(found)
  if (text.slice(line.start, at).trim() === '') return indentation(found)
  const opened = quoteBefore(document, at, line.start)
  if (opened === undefined) return undefined
  const quote = text[opened]!
  if (opened < line.start) return { at: opened, message: 'found a quote that is not closed' }
  const message = line.text.endsWith(quote)
    ? `the value ends at the second ${quote}; within its quotes write ${quote === '"' ? '\\"' : "''"}`
    : 'found text after the closing quote; put quotes around the whole value'
  return { at, message }
}

const missing: Rule = (found) => {
  const { at, document, told } = found
  if (told.startsWith('Missing closing')) {
    const opened = quoteBefore(document, at) ?? at
    return { at: opened, message: 'found a quote that is not closed' }
  }
  if (told.startsWith('Implicit map keys')) return noValue(found)
  if (/^Missing , /.test(told)) return { at, message: 'a comma is missing before this' }
  return /end with a [\]}]/.test(told) ? openBracket(found) : undefined
}

const badIndent: Rule = (found) =>
  /end with a [\]}]/.test(found.told) ? openBracket(found) : indentation(found)

const openBracket: Rule = ({ text, at, document }) => {
  const opened = lastNode(document, (node) => isOpen(node, text), at)
  return opened === undefined
    ? undefined
    : { at: opened, message: `found ${text[opened]} that is not closed` }
}

/** Whether a list or map in brackets has none at its end, but ends where its last item does. */
const isOpen = (node: Node, text: string): boolean => {
  if (!isCollection(node) || !node.flow) return false
  const last = node.items.at(-1)
  const inner = isPair(last) ? (last.value ?? last.key) : last
  const end = node.range?.[1] ?? 0
  return !/[\]}]/.test(text[end - 1] ?? '') || (isNode(inner) && inner.range?.[1] === end)
}

const BY_CODE: Record<string, Rule> = {
  BAD_ALIAS: anchor,
  MULTIPLE_ANCHORS: anchor,
  BAD_DQ_ESCAPE: ({ at }) => ({
    at,
    message: 'a backslash between double quotes must be doubled, or put the value in single ones',
  }),
  BAD_SCALAR_START: firstLetter,
  TAG_RESOLVE_FAILED: firstLetter,
  BLOCK_AS_IMPLICIT_KEY: nested,
  MULTILINE_IMPLICIT_KEY: noValue,
  BAD_INDENT: badIndent,
  UNEXPECTED_TOKEN: unexpected,
  MISSING_CHAR: missing,
  TAB_AS_INDENT: ({ at }) => ({ at, message: 'found a tab as indentation, expected spaces' }),
  RESOURCE_EXHAUSTION: ({ at }) => ({ at, message: 'nested too deeply' }),
}

const startOf = (node: Node): number => node.range?.[0] ?? -1

/** Where the last node begins that has this property and stands before `at`. */
const lastNode = (
  document: Document,
  is: (node: Node) => boolean,
  at: number,
): number | undefined => {
  let last: number | undefined
  visit(document, {
    Node: (_, node) => {
      if (isNode(node) && startOf(node) < at && is(node)) last = startOf(node)
    },
  })
  return last
}

/** Of those that end after `from`, since the others are closed and done with. */
const quoteBefore = (document: Document, at: number, from = 0): number | undefined => {
  const isQuoted = (node: Node) => isScalar(node) && /^QUOTE/.test(node.type ?? '')
  return lastNode(document, (node) => isQuoted(node) && (node.range?.[1] ?? 0) > from, at)
}
