import { domainToASCII } from 'node:url'
import * as v from 'valibot'

const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'

/** In lower case and ASCII, without a final dot: `shop.example.com`, or `*.example.com` for one more label. */
export const RouteNameSchema = v.pipe(
  v.string(),
  v.maxLength(253),
  v.regex(new RegExp(`^(?:\\*\\.)?${LABEL}(?:\\.${LABEL})*$`)),
)

/** The wildcard that covers a name: `*.example.com` for `shop.example.com`. A single label stays as it is. */
export const toWildcard = (name: string): string => name.replace(/^[^.]+\./, '*.')

/** `/api/v1`, without a final slash. Empty for all paths. */
export const RoutePathSchema = v.pipe(
  v.string(),
  v.maxLength(200),
  v.regex(/^(?:\/(?!\.\.?(?:\/|$))[\w.~@-]+)*$/),
)

export type RouteLocation = { scheme: 'https' | 'http'; name: string; path: string }

/** Reads a URL as users write it. `problem` does not repeat it. */
export const parseRouteUrl = (text: string): RouteLocation | { problem: string } => {
  const [, written = 'https', host = '', rest = ''] =
    /^(?:(\w+):\/\/)?([^/]*)(.*)$/s.exec(text.trim()) ?? []
  const scheme = written.toLowerCase()
  if (scheme !== 'https' && scheme !== 'http') return { problem: 'the scheme is https or http' }
  const name = domainToASCII(host).replace(/\.$/, '')
  const path = rest.replace(/\/$/, '')
  const problem = findNameProblem(host, name) ?? findPathProblem(path)
  return problem === undefined ? { scheme, name, path } : { problem }
}

const findNameProblem = (written: string, name: string): string | undefined => {
  if (written === '') return 'the name is empty; is its variable set?'
  if (written.includes('@')) return 'users belong in basic_auth'
  if (/^\[|^[\d.]+$/.test(name)) return 'an address is no name; use ports for that'
  if (/:\d+$/.test(written))
    return "remove the port; the container's is the key port, and the hosts' are the setting ingress_ports"
  if (/[\s,]/.test(written)) return 'write several names as a list'
  // `domainToASCII` drops what follows some of these.
  return !/[?#%\\:]/.test(written) && v.is(RouteNameSchema, name)
    ? undefined
    : 'a name has up to 253 characters, in labels of up to 63 letters, digits and "-", and may begin with "*."'
}

const findPathProblem = (path: string): string | undefined => {
  if (path.endsWith('*')) return 'remove the "*", since a path includes all below it'
  return v.is(RoutePathSchema, path)
    ? undefined
    : 'a path has up to 200 letters, digits and / . _ ~ @ -, and no segment that is empty, "." or ".."'
}
