// Reads the htpasswd lines of `basic_auth`. No message quotes one.
import * as v from 'valibot'
import { type Route, RouteUserSchema } from './routes.ts'

type Users = NonNullable<Route['users']>

const MAX_USERS = 50
const BCRYPT = /^\$2[aby]\$(0[4-9]|[1-3]\d)\$[A-Za-z\d./]{53}$/
const SHA_CRYPT =
  /^\$(?:5(?=.*\$[^$]{43}$)|6(?=.*\$[^$]{86}$))\$(?:rounds=([1-9]\d{3,8})\$)?[A-Za-z\d./]{1,16}\$[A-Za-z\d./]+$/
/** The proxy computes the hash for each request, and other routes wait meanwhile. */
const [MAX_BCRYPT_COST, MAX_SHA_ROUNDS] = [10, 100_000]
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
  const [bcrypt, sha] = [BCRYPT.exec(hash), SHA_CRYPT.exec(hash)]
  if (!bcrypt && !sha) return `has no hash of bcrypt, SHA-256-crypt or SHA-512-crypt; ${ADVICE}`
  return Number(bcrypt?.[1]) > MAX_BCRYPT_COST || Number(sha?.[1]) > MAX_SHA_ROUNDS
    ? `has a cost above ${MAX_BCRYPT_COST} or more than ${MAX_SHA_ROUNDS} rounds, too slow to check for each request; ${ADVICE}`
    : undefined
}
