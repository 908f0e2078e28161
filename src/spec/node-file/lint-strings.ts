import { isMap, isNode, isScalar, isSeq, Scalar } from 'yaml'
import { findPassThroughVariable, interpolationWarning } from '../container/variables.ts'
import { hasUnicodeSpace, hasUnicodeSpaceAtEdge } from '../yaml/typos.ts'
import { joinPath, scalarText, warn, type YamlValue } from '../yaml/yaml-value.ts'

/**
 * Warns about strings in serfnode.yml that are valid YAML but probably not what the author meant.
 * Messages never show a value, because it may be a password.
 */
export const lintStrings = (value: YamlValue, command?: string): void => {
  const { node, path } = value
  const nested = (inner: unknown, name: string): YamlValue => ({
    ...value,
    node: inner,
    path: name,
  })
  if (isSeq(node)) {
    // Paths name a child by its name, not its index, even in a list.
    const itemPath = (index: number) => (path === 'children' ? path : `${path}[${index}]`)
    for (const [index, item] of node.items.entries()) {
      lintStrings(nested(item, itemPath(index)), command)
    }
  } else if (isMap(node)) {
    const commandLine = COMMAND_KEYS.flatMap((key) =>
      commandWords(nested(node.get(key, true), '')),
    ).join(' ')
    for (const { key, value: inner } of node.items) {
      const name = scalarText(nested(key, '')) ?? ''
      // Extensions are ignored, unless an anchor makes them usable elsewhere.
      if (name.startsWith('x-') && !(isNode(inner) && inner.anchor)) continue
      lintStrings(
        nested(inner, joinPath(path, name)),
        COMMAND_KEYS.includes(name) ? commandLine : undefined,
      )
    }
  } else if (isScalar(node)) {
    for (const rule of [interpolation, unicodeSpace, literalQuotes, valueIsComment, foldedLines]) {
      const warning = rule({ value, node, text: scalarText(value) ?? '', command })
      if (warning !== undefined) warn(value, warning)
    }
  }
}

type LintRule = (text: {
  value: YamlValue
  node: Scalar
  text: string
  /** The child's whole command, if the string is part of it. */
  command: string | undefined
}) => string | undefined

const COMMAND_KEYS = ['entrypoint', 'command']

const commandWords = (value: YamlValue): string[] => {
  const items = isSeq(value.node) ? value.node.items : [value.node]
  return items.flatMap((node) => scalarText({ ...value, node }) ?? [])
}

const ENVIRONMENT = /\.environment(?:\.([^.]*)|\[\d+\])$/

const interpolation: LintRule = ({ value: { path }, text, command }) => {
  const warning = interpolationWarning(text, command)
  const [inEnvironment, key = ''] = ENVIRONMENT.exec(path) ?? []
  const name = inEnvironment && warning && findPassThroughVariable(text, key)
  return name ? `${warning}; write ${name} without a value to pass on the node's value` : warning
}

const unicodeSpace: LintRule = ({ node, text, command }) =>
  node.type === Scalar.PLAIN &&
  (command === undefined ? hasUnicodeSpaceAtEdge : hasUnicodeSpace)(text)
    ? 'there is a no-break space in this string; retype it if you meant a plain space'
    : undefined

const literalQuotes: LintRule = ({ value: { path }, node, text }) => {
  if (node.type !== Scalar.PLAIN) return undefined
  if (/^[“”„‘’‚].*[“”‘’]$/s.test(text)) {
    return `curly quotes (“ ”) become part of the value; to quote it write " or '`
  }
  return ENVIRONMENT.test(path) && path.endsWith(']') && /^[^=]+=(["']).*\1$/s.test(text)
    ? 'the quotes are a part of the value; leave them out, or put them around name and value'
    : undefined
}

const valueIsComment: LintRule = ({ value: { path, source }, node }) => {
  const startsWithHash =
    node.value === null &&
    /^#\S/.test(source.text.slice(node.range?.[0], (node.range?.[0] ?? 0) + 2))
  return startsWithHash && ENVIRONMENT.test(path)
    ? 'no value: # starts a comment; put it in quotes if it is the value'
    : undefined
}

const FOLDED = /^(?:-----BEGIN [^\n]+-----END |[\w+/]{60,}(?: [\w+/]{2,}={0,2})+$)/

/**
 * Detects a certificate or base64 value that was pasted over several lines, which YAML folds into
 * one.
 */
const foldedLines: LintRule = ({ node, text }) =>
  node.type !== Scalar.BLOCK_LITERAL && FOLDED.test(text)
    ? 'YAML folds the line breaks of this value into spaces; to keep them, start the value with "|" and a new line'
    : undefined
