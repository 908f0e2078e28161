import { isMap, isNode, isScalar, isSeq, Scalar } from 'yaml'
import { findPassThroughVariable, interpolationWarning } from '../container/variables.ts'
import { hasUnicodeSpace, hasUnicodeSpaceAtEdge } from '../yaml/typos.ts'
import { joinPath, scalarText, warn, type YamlValue } from '../yaml/yaml-value.ts'

/**
 * Warns of texts in serfnode.yml that are legal and hardly what was meant, each at its place. No
 * value is shown, as it may be a password.
 */
export const lintStrings = (value: YamlValue, command?: string): void => {
  const { node, path } = value
  const below = (under: unknown, name: string): YamlValue => ({ ...value, node: under, path: name })
  if (isSeq(node)) {
    // A child is called by its name, in a list too.
    const nameOf = (index: number) => (path === 'children' ? path : `${path}[${index}]`)
    for (const [index, item] of node.items.entries()) {
      lintStrings(below(item, nameOf(index)), command)
    }
  } else if (isMap(node)) {
    const words = COMMAND.flatMap((key) => wordsOf(below(node.get(key, true), ''))).join(' ')
    for (const { key, value: under } of node.items) {
      const name = scalarText(below(key, '')) ?? ''
      // Passed over, unless it is there to be used elsewhere.
      if (name.startsWith('x-') && !(isNode(under) && under.anchor)) continue
      lintStrings(below(under, joinPath(path, name)), COMMAND.includes(name) ? words : undefined)
    }
  } else if (isScalar(node)) {
    for (const check of [dollars, space, quotes, comment, lines]) {
      const found = check({ value, node, text: scalarText(value) ?? '', command })
      if (found !== undefined) warn(value, found)
    }
  }
}

type Check = (text: {
  value: YamlValue
  node: Scalar
  text: string
  /** The command of the child, when the text is a part of it. */
  command: string | undefined
}) => string | undefined

const COMMAND = ['entrypoint', 'command']

const wordsOf = (value: YamlValue): string[] => {
  const items = isSeq(value.node) ? value.node.items : [value.node]
  return items.flatMap((node) => scalarText({ ...value, node }) ?? [])
}

const ENVIRONMENT = /\.environment(?:\.([^.]*)|\[\d+\])$/

const dollars: Check = ({ value: { path }, text, command }) => {
  const found = interpolationWarning(text, command)
  const [inEnvironment, key = ''] = ENVIRONMENT.exec(path) ?? []
  const name = inEnvironment && found && findPassThroughVariable(text, key)
  return name ? `${found}; write ${name} without a value to take the node's own` : found
}

const space: Check = ({ node, text, command }) =>
  node.type === Scalar.PLAIN &&
  (command === undefined ? hasUnicodeSpaceAtEdge : hasUnicodeSpace)(text)
    ? 'there is a no-break space in this text; type it again if a plain one is meant'
    : undefined

const quotes: Check = ({ value: { path }, node, text }) => {
  if (node.type !== Scalar.PLAIN) return undefined
  if (/^[“”„‘’‚].*[“”‘’]$/s.test(text)) {
    return `curly quotes (“ ”) become part of the value; to quote it write " or '`
  }
  return ENVIRONMENT.test(path) && path.endsWith(']') && /^[^=]+=(["']).*\1$/s.test(text)
    ? 'the quotes are a part of the value; leave them out, or put them around name and value'
    : undefined
}

const comment: Check = ({ value: { path, source }, node }) => {
  const isCut =
    node.value === null &&
    /^#\S/.test(source.text.slice(node.range?.[0], (node.range?.[0] ?? 0) + 2))
  return isCut && ENVIRONMENT.test(path)
    ? 'no value: what begins with # is a comment; put it in quotes if it is the value'
    : undefined
}

const FOLDED = /^(?:-----BEGIN [^\n]+-----END |[\w+/]{60,}(?: [\w+/]{2,}={0,2})+$)/

/** A certificate or base64 that was pasted over several lines, of which YAML makes one. */
const lines: Check = ({ node, text }) =>
  node.type !== Scalar.BLOCK_LITERAL && FOLDED.test(text)
    ? 'the line ends of this value have become spaces; to keep them begin it with "|" and a new line'
    : undefined
