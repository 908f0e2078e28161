// YAML requires the later lines of `[...]`, `{...}` and quoted strings to be indented below their
// key. Compose's parser does not, and published files rely on that.

import { CST, Lexer } from 'yaml'

/** Each repair reads the text again. */
const MAX_REPAIRS = 100

const MARKERS: readonly string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR]
const QUOTED = /"(?:[^"\\]|\\[\s\S])*"|'(?:[^']|'')*'/y
const FLOW_TOKEN = new RegExp(String.raw`(?<=[\s,:[{])(?:${QUOTED.source})|\s#.*|[[\]{}]`, 'g')

/** `added` has the number of spaces that each changed line got, by line number. */
export type IndentedText = { text: string; added: ReadonlyMap<number, number> }

/** Indents such lines. That changes no value: leading spaces mean nothing in them. */
export const indentContinuations = (original: string): IndentedText => {
  const added = new Map<number, number>()
  let text = original
  for (let repairs = 0; repairs < MAX_REPAIRS; repairs++) {
    const start = findInterruptedValue(text)
    const end = start === undefined ? undefined : findEnd(text, start)
    if (start === undefined || end === undefined) break
    const [before, lines] = [text.slice(0, start).split('\n'), text.slice(start, end).split('\n')]
    const width = before.at(-1)?.length ?? 0
    if (lines.length === 1 || added.has(before.length + 1)) break
    for (let index = 1; index < lines.length; index++) added.set(before.length + index, width)
    text = text.slice(0, start) + lines.join(`\n${' '.repeat(width)}`) + text.slice(end)
  }
  return { text, added }
}

/** The offset of the first value that the lexer gives up before its closing bracket or quote. */
const findInterruptedValue = (text: string): number | undefined => {
  const open: number[] = []
  let [offset, previous] = [0, '']
  for (const lexeme of new Lexer().lex(text)) {
    if (lexeme === CST.FLOW_END) return open[0]
    if (previous !== CST.SCALAR) {
      if (lexeme === '[' || lexeme === '{') open.push(offset)
      if (lexeme === ']' || lexeme === '}') open.pop()
      const isCutShort = /^["']/.test(lexeme) && findEnd(text, offset) !== offset + lexeme.length
      if (isCutShort) return open[0] ?? offset
    }
    if (!MARKERS.includes(lexeme)) offset += lexeme.length
    previous = lexeme
  }
  return undefined
}

/** The offset after the bracket or quote that closes the one at `start`. */
const findEnd = (text: string, start: number): number | undefined => {
  QUOTED.lastIndex = start
  if (/["']/.test(text[start] ?? '')) return QUOTED.test(text) ? QUOTED.lastIndex : undefined
  let depth = 0
  for (const { 0: token, index } of text.slice(start).matchAll(FLOW_TOKEN)) {
    if (token === '[' || token === '{') depth++
    if (token === ']' || token === '}') depth--
    if (depth === 0) return start + index + 1
  }
  return undefined
}
