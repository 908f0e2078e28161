import { matching } from '../yaml/scalars.ts'
import type { ValueParser } from '../yaml/value-parser.ts'
import { Hint, scalar } from '../yaml/value-parser.ts'
import { isTokenLike } from './peers.ts'

export type Setting<T> = {
  /** The environment variable, then other names that it may have. */
  variables: readonly string[]
  /** Whether the variable's text is YAML. */
  yaml?: boolean
  /** Whether `serfnode:` has a key of the setting's name; a shape when the key accepts less. */
  key: boolean | ValueParser<T>
  default?: T
  /** The default in words, when it depends on the node. */
  otherwise?: string
  meaning: string
  shape: ValueParser<T>
}

const NAME =
  /^(?!localhost|ip6-|broadcasthost|.*\.localhost$|.*\.\.)[a-zA-Z0-9](?:[a-zA-Z0-9_.-]{0,61}[a-zA-Z0-9])?$/i

/** A name as people see it. */
export const plainName = matching(
  "up to 63 letters, digits, '_', '.' or '-', beginning and ending with a letter or digit, not localhost",
  NAME,
)

/** `{host}` stands for the name of the host, of which nothing is known here. */
export const nodeName = scalar({
  expected: plainName.expected,
  parse: (found) => {
    const named = found.replaceAll('{host}', 'h')
    return NAME.test(named) ? found : undefined
  },
})

export const token = scalar({
  expected: 'a token SN1-..., the output of "serfnode token"',
  secret: true,
  parse: (found) => (isTokenLike(found.trim()) ? found.trim() : undefined),
})

export const socketPath = scalar({
  expected: "the absolute path of Docker's socket",
  parse: (found) => {
    const path = found.replace(/^unix:\/\//, '')
    if (path.startsWith('/')) return path
    return found.includes('://') ? new Hint('only a unix socket is supported') : undefined
  },
})
