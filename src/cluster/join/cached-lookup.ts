import { waitAtMost } from '../../lib/time.ts'

type CachedLookupOptions = {
  /** A DNS lookup. Rejects if the name does not exist. */
  resolve(host: string): Promise<string[]>
  timeoutMs?: number
}

/** Codes for a name that does not exist. Any other error means that the server is unavailable. */
const NOT_FOUND_CODES = new Set(['ENOTFOUND', 'ENODATA', 'EAI_NONAME', 'EAI_NODATA'])
const MAX_CACHED_NAMES = 64

/**
 * Resolves a name on every call, because addresses change. While the server does not answer, as in
 * a partition, the last result is used, so that rejoining a known peer does not depend on DNS.
 */
export const createCachedLookup = ({ resolve, timeoutMs = 2_000 }: CachedLookupOptions) => {
  const cache = new Map<string, string[]>()
  const inFlight = new Map<string, Promise<string[]>>()

  const refresh = async (host: string): Promise<string[]> => {
    try {
      const addresses = await resolve(host)
      if (cache.size < MAX_CACHED_NAMES || cache.has(host)) cache.set(host, addresses)
      return addresses
    } catch (error) {
      if (NOT_FOUND_CODES.has(String((error as NodeJS.ErrnoException).code))) cache.delete(host)
      return cache.get(host) ?? []
    } finally {
      inFlight.delete(host)
    }
  }
  return async (host: string): Promise<string[]> => {
    const answer = inFlight.get(host) ?? refresh(host)
    inFlight.set(host, answer)
    return (await waitAtMost(answer, timeoutMs)) ?? cache.get(host) ?? []
  }
}
