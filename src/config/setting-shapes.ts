import { isTokenLike } from './peers.ts'
import { matching } from './scalars.ts'
import { Hint, scalar } from './shape.ts'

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
