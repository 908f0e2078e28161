import { createHash, randomBytes } from 'node:crypto'

export const CODE_TTL_MS = 60_000

const fresh = (bytes: number): string => randomBytes(bytes).toString('base64url')

// Looked up by their digests, so that the time of an answer says nothing about them.
const digest = (text: string): string => createHash('sha256').update(text).digest('hex')

/** Codes that work once and for a minute, and the sessions that they are changed for. */
export const createSessions = (now: () => number = Date.now) => {
  const codes = new Map<string, number>()
  const sessions = new Set<string>()
  return {
    invite: (): string => {
      const code = fresh(16)
      codes.set(digest(code), now() + CODE_TTL_MS)
      return code
    },
    /** A new session; undefined for a code that is wrong, used or too old. */
    enter: (code: string): string | undefined => {
      const end = codes.get(digest(code)) ?? 0
      codes.delete(digest(code))
      if (now() >= end) return undefined
      const session = fresh(32)
      sessions.add(digest(session))
      return session
    },
    has: (session: string): boolean => sessions.has(digest(session)),
  }
}

export type Sessions = ReturnType<typeof createSessions>
