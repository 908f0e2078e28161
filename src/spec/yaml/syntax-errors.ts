// Turns errors of the `yaml` library into messages that say what to change. The library reports
// where parsing failed, which is often below the mistake, so each rule looks for the cause.

import { type Document, isCollection, isNode, isPair, isScalar, type Node, visit } from 'yaml'
import { COLON_INSIDE, findUnicodeSpace, NO_BREAK_SPACE } from './typos.ts'

/** A message and the offset in the file that it refers to. */
type SyntaxProblem = { message: string; at: number }

type YamlError = { code: string; message: string; pos: readonly [number, number] }
type SourceLine = { start: number; text: string; indent: number }

/** Explains a syntax error by its likely cause, falling back to the library's message. */
export const explainSyntaxError = (
  text: string,
  error: YamlError,
  document: Document,
): SyntaxProblem => {
  const [at] = error.pos
  const line = lineAt(text, at)
  const problem =
    pastedMarker(text, line) ??
    unicodeSpace(line) ??
    RULES_BY_CODE[error.code]?.({ text, at, line, document, libraryMessage: error.message })
  if (problem !== undefined) return problem
  // Drop the text that the library quotes: it may be part of a password.
  const summary = error.message.replace(/: ".*"$/s, '').replace(/\s+/g, ' ')
  return { at, message: `invalid YAML: ${summary.trim()}` }
}

export const needsQuotes = (character = ''): string =>
  `a value that begins with ${character} must be in quotes`

type SyntaxRule = (failure: {
  text: string
  at: number
  line: SourceLine
  document: Document
  libraryMessage: string
}) => SyntaxProblem | undefined

const lineAt = (text: string, at: number): SourceLine => {
  // An error at the end of the file belongs to its last line.
  const start = text.lastIndexOf('\n', at - 1) + 1
  const end = text.indexOf('\n', start)
  const content = text.slice(start, end < 0 ? undefined : end).trimEnd()
  return { start, text: content, indent: content.search(/\S|$/) }
}

/** The nearest line above or below that is neither empty nor a comment. */
const nextLine = (text: string, from: SourceLine, step: -1 | 1): SourceLine | undefined => {
  let line = from
  for (;;) {
    const at = step < 0 ? line.start - 1 : text.indexOf('\n', line.start) + 1
    if (at <= 0) return undefined
    line = lineAt(text, at)
    if (/^\s*[^\s#]/.test(line.text)) return line
    if (step > 0 && text.indexOf('\n', line.start) < 0) return undefined
  }
}

/** The key on a line, if it is safe to show in a message. */
const keyOnLine = ({ text }: SourceLine): string | undefined =>
  /^\s*(?:- +)*["']?([\w.][\w. /-]{0,40}?)["']?\s*(?::|$)/.exec(text)?.[1]

const pastedMarker = (text: string, line: SourceLine): SyntaxProblem | undefined => {
  const first = lineAt(text, text.search(/\S/))
  const fence = [line, first].find((candidate) => /^\s*(?:```|~~~)/.test(candidate.text))
  if (fence) return { at: fence.start, message: 'found a Markdown fence; remove this line' }
  if (!/^(?:<{7}|={7}|>{7})/.test(line.text)) return undefined
  return {
    at: line.start,
    message: 'found a merge conflict marker; keep one of the two versions',
  }
}

const unicodeSpace = ({ start, text }: SourceLine): SyntaxProblem | undefined => {
  const at = findUnicodeSpace(text)
  return at < 0 ? undefined : { at: start + at, message: NO_BREAK_SPACE }
}

const reservedFirstCharacter: SyntaxRule = ({ text, at }) => ({
  at,
  message: needsQuotes(text[at]),
})

const badAnchor: SyntaxRule = (failure) =>
  /anchor/i.test(failure.libraryMessage)
    ? { at: failure.at, message: needsQuotes('&') }
    : reservedFirstCharacter(failure)

const nestedMapping: SyntaxRule = (failure) => {
  const { text, at, line, libraryMessage } = failure
  if (text[at] === '?') return reservedFirstCharacter(failure)
  if (libraryMessage.startsWith('A block sequence')) return wrongIndentation(failure)
  if (/:(?:\s|$)/.test(line.text.slice(at - line.start))) {
    return { at, message: COLON_INSIDE }
  }
  const below = nextLine(text, line, 1)
  const [key, other] = [below && keyOnLine(below), keyOnLine(line)]
  if (!below || key === undefined || other === undefined) return undefined
  const message = `"${key}" is indented further than "${other}", expected the same indentation`
  return { at: below.start + below.indent, message }
}

const missingSeparator: SyntaxRule = ({ at, line }) => {
  const begin = { at: Math.max(at, line.start + line.indent) }
  const [, key, next] = /^\s*(?:- +)?["']?([\w.-]{1,40})["']?(.?)/.exec(line.text) ?? []
  if (key === undefined) return undefined
  if (next === ':') return { ...begin, message: `a space is missing after "${key}:"` }
  if (next === '=') return { ...begin, message: `found "${key}=", expected "${key}: "` }
  return { ...begin, message: `a colon is missing after "${key}"` }
}

const wrongIndentation: SyntaxRule = ({ text, line: errorLine }) => {
  const line = /^\s*#/.test(errorLine.text)
    ? (nextLine(text, errorLine, 1) ?? errorLine)
    : errorLine
  const at = line.start + line.indent
  let deeper: number | undefined
  let above = nextLine(text, line, -1)
  for (; above !== undefined && above.indent > line.indent; above = nextLine(text, above, -1)) {
    deeper = Math.min(deeper ?? above.indent, above.indent)
  }
  if (above?.indent === line.indent) {
    const [isItem, wasItem] = [line, above].map((candidate) => /^\s*-(?:\s|$)/.test(candidate.text))
    if (isItem === wasItem) return undefined
    const mismatch = isItem ? 'a list item among keys' : 'a key among list items'
    return { at, message: `found ${mismatch}; write "- " before each of them, or before none` }
  }
  const validIndents = [above?.indent, deeper].filter((indent) => indent !== undefined)
  const spaces = line.indent === 1 ? 'space' : 'spaces'
  const message = `found ${line.indent} ${spaces} before this, expected ${validIndents.join(' or ')} as above`
  return { at, message }
}

const unexpectedToken: SyntaxRule = (failure) => {
  const { text, at, line, document, libraryMessage } = failure
  // `|` and `>` start a block scalar; only indicators may follow them on the same line.
  const [, sign] = /^Block scalar header .*: ([|>])/.exec(libraryMessage) ?? []
  if (sign !== undefined) return { at: text.lastIndexOf(sign, at), message: needsQuotes(sign) }
  if (text.slice(at - 1, at + 1) === '${') {
    return { at: at - 1, message: 'a value with { in it must be in quotes here' }
  }
  if (/: +$/.test(text.slice(line.start, at))) return reservedFirstCharacter(failure)
  if (text.slice(line.start, at).trim() === '') return wrongIndentation(failure)
  const opened = findOpeningQuote(document, at, line.start)
  if (opened === undefined) return undefined
  const quote = text[opened]!
  if (opened < line.start) return { at: opened, message: 'found a quote that is not closed' }
  const message = line.text.endsWith(quote)
    ? `the value ends at the second ${quote}; within its quotes write ${quote === '"' ? '\\"' : "''"}`
    : 'found text after the closing quote; put quotes around the whole value'
  return { at, message }
}

const missingCharacter: SyntaxRule = (failure) => {
  const { at, document, libraryMessage } = failure
  if (libraryMessage.startsWith('Missing closing')) {
    const opened = findOpeningQuote(document, at) ?? at
    return { at: opened, message: 'found a quote that is not closed' }
  }
  if (libraryMessage.startsWith('Implicit map keys')) return missingSeparator(failure)
  if (/^Missing , /.test(libraryMessage)) return { at, message: 'a comma is missing before this' }
  return /end with a [\]}]/.test(libraryMessage) ? unclosedBracket(failure) : undefined
}

const badIndent: SyntaxRule = (failure) =>
  /end with a [\]}]/.test(failure.libraryMessage)
    ? unclosedBracket(failure)
    : wrongIndentation(failure)

const unclosedBracket: SyntaxRule = ({ text, at, document }) => {
  const opened = findLastNode(document, (node) => isUnclosed(node, text), at)
  return opened === undefined
    ? undefined
    : { at: opened, message: `found ${text[opened]} that is not closed` }
}

/** Whether a flow collection lacks its closing bracket, and so ends where its last item ends. */
const isUnclosed = (node: Node, text: string): boolean => {
  if (!isCollection(node) || !node.flow) return false
  const last = node.items.at(-1)
  const inner = isPair(last) ? (last.value ?? last.key) : last
  const end = node.range?.[1] ?? 0
  return !/[\]}]/.test(text[end - 1] ?? '') || (isNode(inner) && inner.range?.[1] === end)
}

const RULES_BY_CODE: Record<string, SyntaxRule> = {
  BAD_ALIAS: badAnchor,
  MULTIPLE_ANCHORS: badAnchor,
  BAD_DQ_ESCAPE: ({ at }) => ({
    at,
    message: 'a backslash between double quotes must be doubled, or put the value in single quotes',
  }),
  BAD_SCALAR_START: reservedFirstCharacter,
  TAG_RESOLVE_FAILED: reservedFirstCharacter,
  BLOCK_AS_IMPLICIT_KEY: nestedMapping,
  MULTILINE_IMPLICIT_KEY: missingSeparator,
  BAD_INDENT: badIndent,
  UNEXPECTED_TOKEN: unexpectedToken,
  MISSING_CHAR: missingCharacter,
  TAB_AS_INDENT: ({ at }) => ({ at, message: 'found a tab as indentation, expected spaces' }),
  RESOURCE_EXHAUSTION: ({ at }) => ({ at, message: 'nested too deeply' }),
}

const startOffset = (node: Node): number => node.range?.[0] ?? -1

/** The offset of the last node before `at` that matches. */
const findLastNode = (
  document: Document,
  matches: (node: Node) => boolean,
  at: number,
): number | undefined => {
  let last: number | undefined
  visit(document, {
    Node: (_, node) => {
      if (isNode(node) && startOffset(node) < at && matches(node)) last = startOffset(node)
    },
  })
  return last
}

/** The offset of the last quoted scalar that starts before `at` and ends after `from`. */
const findOpeningQuote = (document: Document, at: number, from = 0): number | undefined => {
  const isQuoted = (node: Node) => isScalar(node) && /^QUOTE/.test(node.type ?? '')
  return findLastNode(document, (node) => isQuoted(node) && (node.range?.[1] ?? 0) > from, at)
}
