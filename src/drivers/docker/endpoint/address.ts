import { DockerError } from '../errors.ts'

/** Paths of the TLS files. `verify`: whether to verify the engine's certificate. */
export type TlsFiles = { ca?: string; cert?: string; key?: string; verify: boolean }

export type EngineAddress =
  | { type: 'unix'; path: string }
  | { type: 'tcp'; host: string; port: number; tls?: TlsFiles }
  | { type: 'ssh'; host: string; user?: string; port?: number; socket?: string }

const DEFAULT_PORT = 2375
const ADDRESS_FORMS = 'unix:///PATH, tcp://HOST:PORT or ssh://[USER@]HOST[:PORT]'

const addressError = (text: string, reason: string): DockerError => {
  const redacted = text.replace(/(\/\/[^:@/]*:).*@/, '$1...@')
  const hint = `an engine address looks like ${ADDRESS_FORMS}`
  return new DockerError('bad-address', `${redacted}: ${reason}`, { facts: { hint } })
}

/** Parses an address like the Docker CLI does for `DOCKER_HOST` and `-H`. Throws `bad-address`. */
export const parseEngineAddress = (text: string): EngineAddress => {
  const trimmed = text.trim()
  const [, scheme = 'tcp', rest = ''] = /^(?:([a-z+]+):\/\/)?(.*)$/i.exec(trimmed) ?? []
  if (scheme === 'unix') return { type: 'unix', path: rest || '/var/run/docker.sock' }
  if (scheme === 'tcp') return parseTcpAddress(trimmed, rest)
  if (scheme === 'ssh') return parseSshAddress(trimmed)
  throw addressError(trimmed, `${scheme}:// is not a supported kind of engine address`)
}

const parseTcpAddress = (text: string, rest: string): EngineAddress => {
  const url = parseUrl(text, `http://${rest || 'localhost'}`)
  if (url.username || url.search || url.hash || url.pathname !== '/') {
    throw addressError(text, 'expected a host and a port')
  }
  // URL omits the default port of its scheme.
  const port = url.port || (/:80$/.test(rest) ? '80' : '')
  return { type: 'tcp', host: bareHostname(url), port: port === '' ? DEFAULT_PORT : Number(port) }
}

const parseSshAddress = (text: string): EngineAddress => {
  const url = parseUrl(text, text)
  if (url.password) throw addressError(text, 'a password is not allowed in the address')
  if (url.search || url.hash)
    throw addressError(text, `${url.search || url.hash} is not allowed in the address`)
  const [host, user] = [bareHostname(url), url.username.replace(/%40/g, '@').replace(/%5c/gi, '\\')]
  // Otherwise ssh could read these as options, or pass them to a shell.
  if (!/^[\w.:%-]+$/.test(host) || host.startsWith('-'))
    throw addressError(text, 'the host is missing or not valid')
  if (user !== '' && !/^[\w.@\\+][\w.@\\+-]*$/.test(user))
    throw addressError(text, 'the user name is not valid')
  const socket = url.pathname.replace(/^\/$/, '')
  if (!/^[\w./-]*$/.test(socket)) throw addressError(text, `${socket} is not a valid socket path`)
  return {
    type: 'ssh',
    host,
    ...(user !== '' && { user }),
    ...(url.port !== '' && { port: Number(url.port) }),
    ...(socket !== '' && { socket }),
  }
}

const parseUrl = (text: string, url: string): URL => {
  try {
    return new URL(url)
  } catch {
    throw addressError(text, 'not a valid address')
  }
}

const bareHostname = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '')

/** Formats an address as Docker writes it. */
export const formatEngineAddress = (address: EngineAddress): string => {
  if (address.type === 'unix') return `unix://${address.path}`
  const host = address.host.includes(':') ? `[${address.host}]` : address.host
  if (address.type === 'tcp') return `tcp://${host}:${address.port}`
  const { user, port, socket = '' } = address
  return `ssh://${user ? `${user}@` : ''}${host}${port ? `:${port}` : ''}${socket}`
}
