import { pause } from '../../lib/time.ts'

export type CachedLookupOptions = {
  /** DNS; rejects when there is no such name. */
  resolve(host: string): Promise<string[]>
  withinMs?: number
}

/** No name any more, or never one; else the server only does not answer. */
const GONE = new Set(['ENOTFOUND', 'ENODATA', 'EAI_NONAME', 'EAI_NODATA'])
const MOST_NAMES = 64

/**
 * Looks a name up anew at each call, since names move. While the server does not answer, as across
 * a cut, a name leads where it led last: nobody must wait for DNS to join whom he knew.
 */
export const createCachedLookup = ({ resolve, withinMs = 2_000 }: CachedLookupOptions) => {
  const last = new Map<string, string[]>()
  const running = new Map<string, Promise<string[]>>()

  const ask = async (host: string): Promise<string[]> => {
    try {
      const found = await resolve(host)
      if (last.size < MOST_NAMES || last.has(host)) last.set(host, found)
      return found
    } catch (error) {
      if (GONE.has(String((error as NodeJS.ErrnoException).code))) last.delete(host)
      return last.get(host) ?? []
    } finally {
      running.delete(host)
    }
  }
  return async (host: string): Promise<string[]> => {
    const answer = running.get(host) ?? ask(host)
    running.set(host, answer)
    const late = new AbortController()
    try {
      return await Promise.race([
        answer,
        pause(withinMs, late.signal).then(() => last.get(host) ?? []),
      ])
    } finally {
      late.abort()
    }
  }
}
