import { matching } from '../yaml/scalars.ts'
import { Hint, scalar, type ValueParser } from '../yaml/value-parser.ts'
import { isTokenLike } from './peers.ts'

/** The declaration of one setting of a node. */
export type Setting<T> = {
  /** The environment variable, followed by its aliases. */
  variables: readonly string[]
  /** Whether the variable's value is parsed as YAML. */
  yaml?: boolean
  /**
   * Whether the setting is also a key under `serfnode:`; a parser if the key accepts less than the
   * variable.
   */
  key: boolean | ValueParser<T>
  default?: T
  /** The default as documented, where `default` is absent or not readable as it is. */
  defaultText?: string
  description: string
  parser: ValueParser<T>
}

const NAME =
  /^(?!localhost|ip6-|broadcasthost|.*\.localhost$|.*\.\.)[a-zA-Z0-9](?:[a-zA-Z0-9_.-]{0,61}[a-zA-Z0-9])?$/i

/** The name of a cluster or node. */
export const plainName = matching(
  "up to 63 letters, digits, '_', '.' or '-', beginning and ending with a letter or digit, not localhost",
  NAME,
)

/** A node name. `{host}` is a placeholder for the host's name, which is not known yet. */
export const nodeName = scalar({
  expected: plainName.expected,
  parse: (text) => {
    const expanded = text.replaceAll('{host}', 'h')
    return NAME.test(expanded) ? text : undefined
  },
})

export const token = scalar({
  expected: 'a token SN1-..., the output of "serfnode token"',
  secret: true,
  parse: (text) => (isTokenLike(text.trim()) ? text.trim() : undefined),
})

export const socketPath = scalar({
  expected: "the absolute path of Docker's socket",
  parse: (text) => {
    const path = text.replace(/^unix:\/\//, '')
    if (path.startsWith('/')) return path
    return text.includes('://') ? new Hint('only a unix socket is supported') : undefined
  },
})
