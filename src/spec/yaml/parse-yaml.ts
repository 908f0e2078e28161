// Parses untrusted YAML into nodes that remember their position. Size, nesting and alias expansion
// are limited, and syntax errors are reported with their likely cause.

import { Composer, type CST, type Document, Lexer, LineCounter, Parser, type Tags } from 'yaml'
import { indexAliases } from './anchors.ts'
import { MAX_FILE_BYTES } from './read-file.ts'
import { explainSyntaxError } from './syntax-errors.ts'
import type { YamlPosition, YamlSource, YamlValue } from './yaml-value.ts'

const MAX_TOKENS = 200_000
const MAX_DEPTH = 50
/** Counted with aliases expanded, which defuses a "billion laughs" file. */
const MAX_VALUES = 100_000
const CONTROL = /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]/

type YamlFile = {
  /** The file name to use in messages. */
  file: string
  text: string
  report: YamlSource['report']
  warn: YamlSource['warn']
  /**
   * For YAML in an environment variable: its name, which messages show instead of line and column.
   */
  variable?: string
  /** Custom tags to accept, such as `!reset`. */
  tags?: readonly string[]
}

/** Parses a single document. Returns undefined after reporting a problem. */
export const parseYaml = (yaml: YamlFile): YamlValue | undefined => parse(yaml, 1)?.[0]

/**
 * Parses any number of documents, separated by `---`. Returns undefined after reporting a problem.
 */
export const parseYamlDocuments = (yaml: YamlFile): YamlValue[] | undefined =>
  parse(yaml, Number.POSITIVE_INFINITY)

/**
 * Checks the limits before the library builds nodes: deep nesting overflows the stack or aborts
 * Node.js.
 */
const parse = (yaml: YamlFile, maxDocuments: number): YamlValue[] | undefined => {
  const lines = new LineCounter()
  const positionAt = (offset: number): YamlPosition => {
    if (yaml.variable !== undefined) return {}
    const { line, col } = lines.linePos(offset)
    return { line, column: col }
  }
  const fail = (message: string, offset?: number): undefined => {
    const prefix = yaml.variable === undefined ? '' : `${yaml.variable}: `
    const position = offset === undefined ? {} : positionAt(offset)
    yaml.report({ file: yaml.file, ...position, message: prefix + message })
  }

  const text = yaml.text.replace(/^\ufeff/, '')
  indexLines(text, lines)
  const bytes = Buffer.byteLength(text)
  if (bytes > MAX_FILE_BYTES) return fail(`found ${bytes} bytes, expected 1 MiB at most`)
  const invalidUtf8 = text.indexOf('\ufffd')
  if (invalidUtf8 >= 0)
    return fail('found bytes that are not UTF-8; save the file as UTF-8', invalidUtf8)
  const control = text.search(CONTROL)
  if (control >= 0) return fail('found a control character, expected text; remove it', control)

  const documents = composeDocuments(text, fail, yaml.tags)
  if (documents === undefined) return undefined
  for (const document of documents.slice(0, maxDocuments)) {
    const [error] = [...document.errors, ...document.warnings]
    if (error === undefined) continue
    const { message, at } = explainSyntaxError(text, error, document)
    return fail(message, at)
  }
  const extraDocument = documents[maxDocuments]
  if (extraDocument !== undefined) {
    return fail('found a second document, expected one; remove the "---"', extraDocument.range[0])
  }
  const source: YamlSource = {
    file: yaml.file,
    text,
    positionAt,
    report: yaml.report,
    warn: yaml.warn,
    aliases: new Map(),
    budget: { left: MAX_VALUES },
  }
  const roots = documents.map((document) => {
    const root: YamlValue = { node: document.contents, path: yaml.variable ?? '', source }
    return indexAliases(document, root) ? root : undefined
  })
  return roots.includes(undefined) ? undefined : roots.filter((root) => root !== undefined)
}

const composeDocuments = (
  text: string,
  fail: (message: string, offset?: number) => undefined,
  tags: readonly string[] = [],
): Document.Parsed[] | undefined => {
  const parser = new Parser()
  const tokens: CST.Token[] = []
  let count = 0
  for (const lexeme of new Lexer().lex(text)) {
    tokens.push(...parser.next(lexeme))
    count++
    // Each level of block nesting takes up to three entries of the parser's stack.
    if (parser.stack.length > MAX_DEPTH * 3) {
      return fail(`nested too deeply, expected ${MAX_DEPTH} levels at most`, parser.offset)
    }
    if (count > MAX_TOKENS) {
      return fail(
        `the file is too large, expected ${MAX_TOKENS} YAML tokens at most`,
        parser.offset,
      )
    }
  }
  tokens.push(...parser.end())
  // Naming the schema keeps a `%YAML 1.1` directive from changing it.
  const customTags = tags.flatMap(passThroughTag)
  const options = { schema: 'core', uniqueKeys: false, prettyErrors: false, customTags } as const
  const composer = new Composer(options)
  return [...composer.compose(tokens, true, text.length)]
}

/** Accepts the tag on scalars, maps and lists, and leaves the value unchanged. */
const passThroughTag = (tag: string): Tags[number][] => [
  { tag, resolve: (text: string) => text },
  { tag, collection: 'map' },
  { tag, collection: 'seq' },
]

const indexLines = (text: string, lines: LineCounter): void => {
  lines.addNewLine(0)
  for (let offset = text.indexOf('\n'); offset >= 0; offset = text.indexOf('\n', offset + 1)) {
    lines.addNewLine(offset + 1)
  }
}
