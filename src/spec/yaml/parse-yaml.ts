import { Composer, type CST, type Document, Lexer, LineCounter, Parser, type Tags } from 'yaml'
import { indexAliases } from './anchors.ts'
import { explainSyntaxError } from './syntax-errors.ts'
import type { YamlPosition, YamlSource, YamlValue } from './yaml-value.ts'

const MOST_BYTES = 1024 * 1024
const MOST_TOKENS = 200_000
const DEEPEST = 50
/** Values read, aliases resolved: ends a bomb of aliases. */
const MOST_VALUES = 100_000
const CONTROL = /[\x00-\x08\x0b\x0c\x0e-\x1f\x7f]/

export type YamlFile = {
  /** As shown in messages. */
  file: string
  text: string
  report: YamlSource['report']
  warn: YamlSource['warn']
  /** For YAML in a variable: the path that replaces line and column. */
  variable?: string
  /** Tags such as `!reset` that have a meaning here. */
  tags?: readonly string[]
}

/** The root of the only YAML document, or undefined when it cannot be read: then it was reported. */
export const parseYaml = (yaml: YamlFile): YamlValue | undefined => parse(yaml, { most: 1 })?.[0]

/** The same for a file that may have several documents, with `---` between them. */
export const parseYamlDocuments = (yaml: YamlFile): YamlValue[] | undefined =>
  parse(yaml, { most: Number.POSITIVE_INFINITY })

/** Limits hold before the library builds anything: deep nesting makes it use up the stack, or Node abort. */
const parse = (yaml: YamlFile, { most }: { most: number }): YamlValue[] | undefined => {
  const lines = new LineCounter()
  const place = (offset: number): YamlPosition => {
    if (yaml.variable !== undefined) return {}
    const { line, col } = lines.linePos(offset)
    return { line, column: col }
  }
  const fail = (message: string, offset?: number): undefined => {
    const prefix = yaml.variable === undefined ? '' : `${yaml.variable}: `
    const at = offset === undefined ? {} : place(offset)
    yaml.report({ file: yaml.file, ...at, message: prefix + message })
  }

  const text = yaml.text.replace(/^\ufeff/, '')
  countLines(text, lines)
  const bytes = Buffer.byteLength(text)
  if (bytes > MOST_BYTES) return fail(`found ${bytes} bytes, expected 1 MiB at most`)
  const foreign = text.indexOf('\ufffd')
  if (foreign >= 0) return fail('found bytes that are not UTF-8; save the file as UTF-8', foreign)
  const control = text.search(CONTROL)
  if (control >= 0) return fail('found a control character, expected text; remove it', control)

  const documents = compose(text, fail, yaml.tags)
  if (documents === undefined) return undefined
  for (const document of documents.slice(0, most)) {
    const [error] = [...document.errors, ...document.warnings]
    if (error === undefined) continue
    const { message, at } = explainSyntaxError(text, error, document)
    return fail(message, at)
  }
  const tooMany = documents[most]
  if (tooMany !== undefined) {
    return fail('found a second document, expected one; remove the "---"', tooMany.range[0])
  }
  const source: YamlSource = {
    file: yaml.file,
    text,
    place,
    report: yaml.report,
    warn: yaml.warn,
    aliases: new Map(),
    budget: { left: MOST_VALUES },
  }
  const roots = documents.map((document) => {
    const root: YamlValue = { node: document.contents, path: yaml.variable ?? '', source }
    return indexAliases(document, root) ? root : undefined
  })
  return roots.includes(undefined) ? undefined : roots.filter((root) => root !== undefined)
}

const compose = (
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
    // Each level of block nesting takes up to three places of the stack.
    if (parser.stack.length > DEEPEST * 3) {
      return fail(`nested too deeply, expected ${DEEPEST} levels at most`, parser.offset)
    }
    if (count > MOST_TOKENS) {
      return fail(
        `too much in one file, expected ${MOST_TOKENS} YAML tokens at most`,
        parser.offset,
      )
    }
  }
  tokens.push(...parser.end())
  // Named, the schema stays the same under a `%YAML 1.1` line.
  const customTags = tags.flatMap(knownTag)
  const options = { schema: 'core', uniqueKeys: false, prettyErrors: false, customTags } as const
  const composer = new Composer(options)
  return [...composer.compose(tokens, true, text.length)]
}

/** Of any kind of value, which stays as it is. */
const knownTag = (tag: string): Tags[number][] => [
  { tag, resolve: (text: string) => text },
  { tag, collection: 'map' },
  { tag, collection: 'seq' },
]

const countLines = (text: string, lines: LineCounter): void => {
  lines.addNewLine(0)
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) {
    lines.addNewLine(at + 1)
  }
}
