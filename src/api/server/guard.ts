import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { HttpError } from './http-error.ts'

export type GuardOptions = {
  /** Accepted Host names besides IP addresses and localhost. If absent, any Host is accepted. */
  hosts?: readonly string[]
  /** The bearer token that clients must send, if any. */
  token?: string
  /** Returns the service whose replica has this token. If present, clients must send such a token. */
  findCaller?: (token: string) => string | undefined
  scheme?: 'http' | 'https'
}

/**
 * Checks a request's Host, Origin and token before anything else. A web page that points its own
 * name at this server (DNS rebinding) still sends that name as Host, so only IP addresses and known
 * names pass. Cross-origin requests never pass. Returns what `findCaller` does. Throws HttpError.
 */
export const createGuard = ({ hosts, token, findCaller, scheme = 'http' }: GuardOptions) => {
  const knownHosts = new Set(['localhost', ...(hosts ?? [])].map((name) => name.toLowerCase()))
  const tokenDigest = token === undefined ? undefined : digest(token)
  return (headers: IncomingHttpHeaders): string | undefined => {
    const { host = '', origin, authorization } = headers
    const name = parseHostName(host)
    if (hosts && (name === undefined || !(isIP(name) || knownHosts.has(name)))) {
      throw new HttpError(
        'host',
        `Host ${JSON.stringify(host.slice(0, 80))} is not known: use an address, localhost, or a name in SERFNODE_API_HOSTS`,
      )
    }
    const site = headers['sec-fetch-site']
    const isCrossOrigin = origin !== undefined && origin !== `${scheme}://${host}`
    if (isCrossOrigin || site === 'cross-site' || site === 'same-site') {
      throw new HttpError('origin', 'cross-origin requests are not allowed')
    }
    const sent = /^bearer +(\S{1,1024})$/i.exec(authorization ?? '')?.[1] ?? ''
    const caller = findCaller?.(sent)
    // Digests have equal lengths, so the comparison time reveals nothing about the token.
    if (
      (findCaller && caller === undefined) ||
      (tokenDigest && !timingSafeEqual(digest(sent), tokenDigest))
    ) {
      throw new HttpError(
        'unauthorized',
        'the header "Authorization: Bearer <token>" is required',
        {
          facts: { headers: { 'www-authenticate': 'Bearer realm="serfnode"' } },
        },
      )
    }
    return caller
  }
}

const digest = (text: string): Buffer => createHash('sha256').update(text).digest()

/** The host in lower case, without its port; `[::1]` becomes `::1`. */
const parseHostName = (host: string): string | undefined => {
  const [, ipv6, name] =
    /^(?:\[([0-9a-f:.]{2,45})\]|([^:[\]\s]{1,253}))(?::\d{1,5})?$/i.exec(host) ?? []
  return (ipv6 ?? name)?.toLowerCase()
}
