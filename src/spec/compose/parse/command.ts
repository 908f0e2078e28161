import { text } from '../../keys/value-parsers.ts'
import { listOf, type ValueParser } from '../../yaml/value-parser.ts'
import { report, scalarText, warn } from '../../yaml/yaml-value.ts'

const wordList = listOf(text)

/** A list of words, or a string that is split into words. Messages never quote it. */
export const command: ValueParser<string[]> = {
  expected: 'a command, or a list of its words',
  schema: { anyOf: [text.schema, wordList.schema] },
  read: (value) => {
    const line = scalarText(value)
    if (line === undefined) return wordList.read(value)
    const result = splitWords(line)
    if ('problem' in result) return report(value, result.problem)
    if (result.operator !== undefined) {
      const ignored = `everything from the first "${result.operator}" on is ignored, as in Compose`
      warn(value, `no shell runs it, so ${ignored}; quote it, or use ["sh", "-c", "..."]`)
    }
    if (/\\\r?\n/.test(line.replace(/'[^']*'/g, '')))
      warn(value, 'as in Compose, a backslash does not join lines; write the command after ">-"')
    return result.words
  },
}

/** Unlike `command`, it refuses what only a shell could run: half a pipeline prints something else. */
export const envCommand: ValueParser<string[]> = {
  ...command,
  read: (value) => {
    const result = splitWords(scalarText(value) ?? '')
    if ('operator' in result)
      return report(value, `no shell runs it; for "${result.operator}" use ["sh", "-c", "..."]`)
    const words = command.read(value)
    return words?.[0] === '' ? report(value, 'the name of the program is empty') : words
  },
}

type SplitResult = { words: string[]; operator?: string } | { problem: string }

/** One piece of a word. Substitutions are not run, but they hold their content together. */
const PIECE =
  /'(?<single>[^']*)'|"(?<double>(?:\\.|[^"\\])*)"|(?<plain>`[^`]*`|\$\([^)]*\)|\\.|[^ \t\r\n'"`\\;&|<>])/suy

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', t: '\t' }

const unescapeText = (piece: string): string =>
  piece.replace(/\\(.)/gs, (_, character: string) => ESCAPES[character] ?? character)

/** Splits a command as Compose does, which is not quite as a shell does: it ends at an operator. */
const splitWords = (line: string): SplitResult => {
  const words: string[] = []
  let word: string | undefined
  for (let at = 0; at <= line.length; ) {
    PIECE.lastIndex = at
    const match = PIECE.exec(line)
    if (match) {
      const { single, double, plain = '' } = match.groups ?? {}
      word = (word ?? '') + (single ?? unescapeText(double ?? plain))
      at += match[0].length
      continue
    }
    const character = line[at++] ?? ' '
    if (`'"\``.includes(character)) return { problem: `close the quote ${character}` }
    const isDescriptor = character === '>' && /^\d+$/.test(word ?? '')
    if (word !== undefined && !isDescriptor) words.push(word)
    word = undefined
    if (';&|<>'.includes(character)) return { words, operator: character }
  }
  return { words }
}
