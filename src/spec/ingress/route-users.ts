// Reads the htpasswd lines of `basic_auth`. No message quotes one.
import * as v from 'valibot'
import { isProxyHash } from './proxy-accepts.ts'
import { RouteUserSchema } from './route-values.ts'
import type { Route } from './routes.ts'

type Users = NonNullable<Route['users']>

const MAX_USERS = 50
const ADVICE = 'make the line with: htpasswd -nB NAME, or: echo "NAME:$(openssl passwd -6)"'

export const parseRouteUsers = (text: string): Users | { problem: string } => {
  const users = new Map<string, string>()
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue
    const [name = '', hash = ''] = line.trim().split(':')
    const problem = users.has(name) ? 'repeats a user; keep one' : findUserProblem(name, hash)
    if (problem) return { problem: `line ${index + 1} ${problem}` }
    users.set(name, hash)
  }
  if (users.size === 0) return { problem: `it has no user; ${ADVICE}` }
  if (users.size > MAX_USERS) return { problem: `it has more than ${MAX_USERS} users` }
  return [...users].map(([name, hash]) => ({ name, hash }))
}

const findUserProblem = (name: string, hash: string): string | undefined => {
  if (hash === '') return `is not NAME:HASH; ${ADVICE}`
  if (!v.is(RouteUserSchema.entries.name, name))
    return 'has an invalid name; use up to 64 ASCII letters, digits and _ . @ + -'
  return isProxyHash(hash)
    ? undefined
    : `needs a hash of bcrypt with a cost of up to 12, or of SHA-crypt with up to 100000 rounds; ${ADVICE}`
}
