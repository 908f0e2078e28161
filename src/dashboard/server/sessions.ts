import { createHash, randomBytes } from 'node:crypto'

const CODE_TTL_MS = 60_000

const randomToken = (bytes: number): string => randomBytes(bytes).toString('base64url')

// Secrets are looked up by digest, so that response times reveal nothing about them.
const digest = (text: string): string => createHash('sha256').update(text).digest('hex')

/** Login codes that work once within a minute, and the sessions that they are exchanged for. */
export const createSessions = (now: () => number = Date.now) => {
  const codes = new Map<string, number>()
  const sessions = new Set<string>()
  return {
    invite: (): string => {
      const code = randomToken(16)
      codes.set(digest(code), now() + CODE_TTL_MS)
      return code
    },
    /** Returns a new session, or undefined if the code is wrong, used or expired. */
    redeem: (code: string): string | undefined => {
      const expiresAt = codes.get(digest(code)) ?? 0
      codes.delete(digest(code))
      if (now() >= expiresAt) return undefined
      const session = randomToken(32)
      sessions.add(digest(session))
      return session
    },
    has: (session: string): boolean => sessions.has(digest(session)),
  }
}
