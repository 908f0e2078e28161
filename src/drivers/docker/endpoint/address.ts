import { DockerError } from '../errors.ts'

/** Files by which the two ends of a connection know each other; `verify`: whether we ask who it is. */
export type TlsFiles = { ca?: string; cert?: string; key?: string; verify: boolean }

/** Where an engine is. */
export type EngineAddress =
  | { type: 'unix'; path: string }
  | { type: 'tcp'; host: string; port: number; tls?: TlsFiles }
  | { type: 'ssh'; host: string; user?: string; port?: number; socket?: string }

const DEFAULT_PORT = 2375
const KINDS = 'unix:///PATH, tcp://HOST:PORT or ssh://[USER@]HOST[:PORT]'

const bad = (text: string, why: string): DockerError => {
  const shown = text.replace(/(\/\/[^:@/]*:).*@/, '$1...@')
  const hint = `an engine address looks like ${KINDS}`
  return new DockerError('bad-address', `${shown}: ${why}`, { facts: { hint } })
}

/** Reads an address as Docker's client does, `DOCKER_HOST` and `-H` alike. Throws `bad-address`. */
export const parseEngineAddress = (text: string): EngineAddress => {
  const wanted = text.trim()
  const [, kind = 'tcp', rest = ''] = /^(?:([a-z+]+):\/\/)?(.*)$/i.exec(wanted) ?? []
  if (kind === 'unix') return { type: 'unix', path: rest || '/var/run/docker.sock' }
  if (kind === 'tcp') return tcpAddress(wanted, rest)
  if (kind === 'ssh') return sshAddress(wanted)
  throw bad(wanted, `${kind}:// is not a supported kind of engine address`)
}

const tcpAddress = (text: string, rest: string): EngineAddress => {
  const url = urlOf(text, `http://${rest || 'localhost'}`)
  if (url.username || url.search || url.hash || url.pathname !== '/') {
    throw bad(text, 'expected a host and a port')
  }
  // A port that is the scheme's own is left out of a URL.
  const port = url.port || (/:80$/.test(rest) ? '80' : '')
  return { type: 'tcp', host: hostOf(url), port: port === '' ? DEFAULT_PORT : Number(port) }
}

const sshAddress = (text: string): EngineAddress => {
  const url = urlOf(text, text)
  if (url.password) throw bad(text, 'a password is not allowed in the address')
  if (url.search || url.hash)
    throw bad(text, `${url.search || url.hash} is not allowed in the address`)
  const [host, user] = [hostOf(url), url.username.replace(/%40/g, '@').replace(/%5c/gi, '\\')]
  // Ssh would take them for options, or have a shell run them.
  if (!/^[\w.:%-]+$/.test(host) || host.startsWith('-')) throw bad(text, 'there is no host in it')
  if (user !== '' && !/^[\w.@\\+][\w.@\\+-]*$/.test(user))
    throw bad(text, 'the user name is not valid')
  const socket = url.pathname.replace(/^\/$/, '')
  if (!/^[\w./-]*$/.test(socket)) throw bad(text, `${socket} is not a valid socket path`)
  return {
    type: 'ssh',
    host,
    ...(user !== '' && { user }),
    ...(url.port !== '' && { port: Number(url.port) }),
    ...(socket !== '' && { socket }),
  }
}

const urlOf = (text: string, url: string): URL => {
  try {
    return new URL(url)
  } catch {
    throw bad(text, 'not a valid address')
  }
}

const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, '')

/** An address in Docker's words. */
export const formatEngineAddress = (address: EngineAddress): string => {
  if (address.type === 'unix') return `unix://${address.path}`
  const host = address.host.includes(':') ? `[${address.host}]` : address.host
  if (address.type === 'tcp') return `tcp://${host}:${address.port}`
  const { user, port, socket = '' } = address
  return `ssh://${user ? `${user}@` : ''}${host}${port ? `:${port}` : ''}${socket}`
}
