import { isScalar, Scalar } from 'yaml'
import { string } from '../yaml/scalars.ts'
import { Hint, listOf, scalar, type ValueParser } from '../yaml/value-parser.ts'
import { scalarText, type YamlValue } from '../yaml/yaml-value.ts'

/**
 * Splits a command as a shell would read its words: quotes and backslashes, also those that join
 * lines, and nothing else. No shell runs it, so an operator between words is a mistake.
 */
export const splitCommand = (command: string): string[] | Hint => {
  const words = tokenizeCommand(command)
  return Array.isArray(words) ? words.map(({ text }) => text) : new Hint(words.problem)
}

/** A word and where it begins. */
export type CommandToken = { text: string; at: number }

/** As splitWords, with places: of every word, or of what is wrong. */
export const tokenizeCommand = (
  command: string,
): CommandToken[] | { problem: string; at: number } => {
  const words: CommandToken[] = []
  for (let at = 0; ; ) {
    while (SPACE.test(command[at] ?? '')) at++
    // The last line may end in a backslash too, without a next one.
    const joined =
      joinAt(command, at) || (command.endsWith('\\') && at === command.length - 1 ? 1 : 0)
    if (joined > 0) {
      at += joined
      continue
    }
    if (at >= command.length) return words
    const start = at
    const word = readWord(command, at)
    if ('problem' in word) return word
    at = word.end
    const written = command.slice(start, at)
    if (OPERATOR.test(written)) {
      const problem = `no shell runs it; use ["sh", "-c", "..."] for ${written}`
      return { problem, at: start }
    }
    words.push({ text: word.text, at: start })
  }
}

/** A command as a text or as a list of its words. */
export const commandParser: ValueParser<string[]> = {
  expected: 'a command, or a list of its words',
  schema: { type: ['string', 'array'], items: { type: ['string', 'number', 'boolean'] } },
  read: (value) =>
    scalarText(value) === undefined ? wordList.read(value) : wordText.read(withLinesJoined(value)),
}

const wordList = listOf(string('a word of the command'))
const wordText = scalar({ expected: 'a command, or a list of its words', parse: splitCommand })

/** YAML makes a space of a line's end in some texts, so that a backslash before it joins nothing. */
const withLinesJoined = (value: YamlValue): YamlValue => {
  const { node, source } = value
  if (!isScalar(node) || !node.range || !FOLDED.has(node.type ?? '')) return value
  if (!JOIN.test(source.text.slice(node.range[0], node.range[1]))) return value
  const joined = new Scalar(scalarText(value)!.replace(/\\(?= |$)/gm, ''))
  return { ...value, node: Object.assign(joined, { range: node.range }) }
}

const FOLDED = new Set<string>([Scalar.PLAIN, Scalar.QUOTE_SINGLE, Scalar.BLOCK_FOLDED])

const SPACE = /[ \t\r\n]/
// Spaces behind the backslash are not seen, and never meant.
const JOIN = /\\[ \t]*\r?\n/
const JOIN_HERE = new RegExp(JOIN, 'y')

/** How many characters at this place only join two lines. */
const joinAt = (command: string, at: number): number => {
  if (command[at] !== '\\') return 0
  JOIN_HERE.lastIndex = at
  return JOIN_HERE.exec(command)?.[0].length ?? 0
}

const OPERATOR = /^(&&|\|\|?|&|;|>>?|<<?|[12]?>(&[12])?)$/

type Read = { text: string; end: number } | { problem: string; at: number }

const readWord = (command: string, start: number): Read => {
  let word = ''
  let quote = ''
  let opened = start
  let at = start
  for (; at < command.length; at++) {
    const character = command[at]!
    const next = command[at + 1]
    if (quote === '' && SPACE.test(character)) break
    const joined = quote === "'" ? 0 : joinAt(command, at)
    if (joined > 0) {
      at += joined - 1
      continue
    }
    if (character === '\\' && quote !== "'") {
      if (next === undefined) return { problem: 'nothing follows the last backslash', at }
      // Between double quotes a backslash means itself unless it protects something.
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
