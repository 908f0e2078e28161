import { isScalar, Scalar } from 'yaml'
import { string } from '../yaml/scalars.ts'
import { Hint, listOf, scalar, type ValueParser } from '../yaml/value-parser.ts'
import { scalarText, type YamlValue } from '../yaml/yaml-value.ts'

/**
 * Splits a command into words as a shell does, handling only quotes, backslashes and line
 * continuations. No shell runs the command, so an operator such as `&&` is an error.
 */
export const splitCommand = (command: string): string[] | Hint => {
  const words = tokenizeCommand(command)
  return Array.isArray(words) ? words.map(({ text }) => text) : new Hint(words.problem)
}

/** A word of a command and its offset. */
export type CommandToken = { text: string; at: number }

/** Like `splitCommand`, with the offset of every word or of the problem. */
export const tokenizeCommand = (
  command: string,
): CommandToken[] | { problem: string; at: number } => {
  const words: CommandToken[] = []
  for (let at = 0; ; ) {
    while (SPACE.test(command[at] ?? '')) at++
    // The last line may end in a backslash even though no line follows.
    const skip =
      continuationLength(command, at) ||
      (command.endsWith('\\') && at === command.length - 1 ? 1 : 0)
    if (skip > 0) {
      at += skip
      continue
    }
    if (at >= command.length) return words
    const start = at
    const word = readWord(command, at)
    if ('problem' in word) return word
    at = word.end
    const raw = command.slice(start, at)
    if (OPERATOR.test(raw)) {
      const problem = `no shell runs it; use ["sh", "-c", "..."] for ${raw}`
      return { problem, at: start }
    }
    words.push({ text: word.text, at: start })
  }
}

/** A command as a string or as a list of words. */
export const commandParser: ValueParser<string[]> = {
  expected: 'a command, or a list of its words',
  schema: {
    type: ['string', 'number', 'boolean', 'array'],
    items: { type: ['string', 'number', 'boolean'] },
  },
  read: (value) =>
    scalarText(value) === undefined
      ? wordList.read(value)
      : commandString.read(withLinesJoined(value)),
}

const wordList = listOf(string('a word of the command'))
const commandString = scalar({ expected: 'a command, or a list of its words', parse: splitCommand })

/**
 * YAML folds line breaks into spaces in some scalar styles, which strands a continuation backslash.
 */
const withLinesJoined = (value: YamlValue): YamlValue => {
  const { node, source } = value
  if (!isScalar(node) || !node.range || !FOLDING_STYLES.has(node.type ?? '')) return value
  if (!CONTINUATION.test(source.text.slice(node.range[0], node.range[1]))) return value
  const joined = new Scalar(scalarText(value)!.replace(/\\(?= |$)/gm, ''))
  return { ...value, node: Object.assign(joined, { range: node.range }) }
}

const FOLDING_STYLES = new Set<string>([Scalar.PLAIN, Scalar.QUOTE_SINGLE, Scalar.BLOCK_FOLDED])

const SPACE = /[ \t\r\n]/
// Trailing spaces after the backslash are invisible and never intended.
const CONTINUATION = /\\[ \t]*\r?\n/
const STICKY_CONTINUATION = new RegExp(CONTINUATION, 'y')

/** The length of the line continuation at this offset, or 0. */
const continuationLength = (command: string, at: number): number => {
  if (command[at] !== '\\') return 0
  STICKY_CONTINUATION.lastIndex = at
  return STICKY_CONTINUATION.exec(command)?.[0].length ?? 0
}

const OPERATOR = /^(&&|\|\|?|&|;|>>?|<<?|[12]?>(&[12])?)$/

type WordResult = { text: string; end: number } | { problem: string; at: number }

const readWord = (command: string, start: number): WordResult => {
  let word = ''
  let quote = ''
  let opened = start
  let at = start
  for (; at < command.length; at++) {
    const character = command[at]!
    const next = command[at + 1]
    if (quote === '' && SPACE.test(character)) break
    const skip = quote === "'" ? 0 : continuationLength(command, at)
    if (skip > 0) {
      at += skip - 1
      continue
    }
    if (character === '\\' && quote !== "'") {
      if (next === undefined) return { problem: 'nothing follows the last backslash', at }
      // Inside double quotes a backslash is literal unless it escapes a quote or a backslash.
      if (quote === '"' && next !== '"' && next !== '\\') word += character
      word += next
      at++
    } else if (character === quote) {
      quote = ''
    } else if (quote === '' && (character === '"' || character === "'")) {
      quote = character
      opened = at
    } else {
      word += character
    }
  }
  if (quote !== '') return { problem: `close the quote ${quote}`, at: opened }
  return { text: word, end: at }
}
