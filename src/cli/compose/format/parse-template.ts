// Parses the part of Go's template language that `--format` arguments use: fields, literals,
// functions, pipelines, `if`, `with` and `range`. It has no variables.

import { CommandError } from '../../../lib/command-error.ts'

export type Operand =
  | { type: 'literal'; value: string | number | boolean }
  | { type: 'function'; name: string }
  /** Of the pipeline's result, or else of the current value. */
  | { type: 'field'; path: string[]; of?: Pipeline }

/** Calls, each of which gets the result of the one before as its last argument. */
export type Pipeline = Operand[][]

export type TemplateNode =
  | { type: 'text'; text: string }
  | { type: 'print'; pipeline: Pipeline }
  | { type: BlockType; pipeline: Pipeline; body: TemplateNode[]; otherwise: TemplateNode[] }

type BlockType = 'if' | 'with' | 'range'

const ACTION = /(?:\s*\{\{- |\{\{)((?:"(?:[^"\\]|\\.)*"|`[^`]*`|[^"`])*?)(?: -\}\}\s*|\}\})/s
const TOKEN = /"(?:[^"\\]|\\.)*"|`[^`]*`|\)[.\w]*|[(|]|[^\s()|]+/g

export const templateError = (problem: string): CommandError =>
  new CommandError('usage', `--format: ${problem}`, {
    hint: 'for what a template cannot do, use --format json and jq',
  })

const isBlockType = (word: string | undefined): word is BlockType =>
  word === 'if' || word === 'with' || word === 'range'

const toPath = (text: string): string[] => text.split('.').filter(Boolean)

const parseString = (token: string): string => {
  try {
    return JSON.parse(token.replaceAll('\t', '\\t').replaceAll('\n', '\\n'))
  } catch {
    throw templateError(`invalid string ${token}`)
  }
}

const parseOperand = (token: string, tokens: string[]): Operand => {
  if (token === '(') {
    const of = parsePipeline(tokens)
    const close = tokens.shift()
    if (close === undefined) throw templateError('a ( is not closed')
    return { type: 'field', path: toPath(close.slice(1)), of }
  }
  if (/^(\.\w*)+$/.test(token)) return { type: 'field', path: toPath(token) }
  if (token.startsWith('"')) return { type: 'literal', value: parseString(token) }
  if (token.startsWith('`')) return { type: 'literal', value: token.slice(1, -1) }
  if (/^(-?\d+|true|false)$/.test(token)) return { type: 'literal', value: JSON.parse(token) }
  if (/^\w+$/.test(token)) return { type: 'function', name: token }
  throw templateError(`${token} is not supported`)
}

/** Consumes the tokens up to a closing parenthesis. */
const parsePipeline = (tokens: string[]): Pipeline => {
  const calls: Pipeline = [[]]
  while (tokens.length > 0 && !tokens[0]!.startsWith(')')) {
    const token = tokens.shift()!
    if (token === '|') calls.push([])
    else calls.at(-1)!.push(parseOperand(token, tokens))
  }
  if (calls.some((call) => call.length === 0)) throw templateError('a value is missing')
  return calls
}

const parseAction = (tokens: string[]): Pipeline => {
  const pipeline = parsePipeline(tokens)
  if (tokens.length > 0) throw templateError('a ) is not opened')
  return pipeline
}

/** A text, or the tokens of an action. */
type Part = string | string[]

/** Consumes the parts up to an `else` or `end`, which it returns. */
const parseNodes = (parts: Part[]): { nodes: TemplateNode[]; last?: string[] } => {
  const nodes: TemplateNode[] = []
  for (let part = parts.shift(); part !== undefined; part = parts.shift()) {
    if (typeof part === 'string') nodes.push({ type: 'text', text: part })
    else if (part[0] === 'else' || part[0] === 'end') return { nodes, last: part }
    else if (isBlockType(part[0])) nodes.push(parseBlock(part[0], part.slice(1), parts))
    else nodes.push({ type: 'print', pipeline: parseAction(part) })
  }
  return { nodes }
}

const parseBlock = (type: BlockType, tokens: string[], parts: Part[]): TemplateNode => {
  const pipeline = parseAction(tokens)
  const { nodes: body, last: [word, chained, ...condition] = [] } = parseNodes(parts)
  if (word === 'else' && isBlockType(chained))
    return { type, pipeline, body, otherwise: [parseBlock(chained, condition, parts)] }
  const rest = word === 'else' ? parseNodes(parts) : { nodes: [], last: [word] }
  if (rest.last?.[0] !== 'end') throw templateError(`{{${type}}} has no {{end}}`)
  return { type, pipeline, body, otherwise: rest.nodes }
}

/** Throws CommandError `usage`. */
export const parseTemplate = (template: string): TemplateNode[] => {
  const parts = template.split(ACTION).map((text, index): Part => {
    if (index % 2 === 1) return text.match(TOKEN) ?? []
    if (text.includes('{{')) throw templateError('a {{ is not closed')
    return text
  })
  const { nodes, last } = parseNodes(parts)
  if (last) throw templateError(`unexpected {{${last[0]}}}`)
  return nodes
}
