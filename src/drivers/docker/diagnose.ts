import { DockerError, isDockerError } from './errors.ts'

/** Each registry has words of its own for it. */
const WANTS_LOGIN =
  /no basic auth credentials|unauthorized|authentication required|access (denied|forbidden)|: denied$/i

/** The engine's words where many a user meets them, and what to do then, in a few words. */
const BY_WORDS: [RegExp, string][] = [
  [/no space left on device/i, "the engine's disk is full: docker system df shows what uses it"],
  [
    /port is already allocated|ports are not available|address already in use/i,
    'another program uses that port of the host: find it with docker ps or ss -ltnup',
  ],
  [
    /No such image|pull access denied|repository does not exist|manifest.* unknown|manifest unknown/i,
    'check its name, or get it with docker build or docker pull',
  ],
  [WANTS_LOGIN, 'log in to its registry: docker login; a node needs its config.json mounted'],
  [
    /(lookup|dial tcp|proxyconnect).*(no such host|refused|timeout|unreachable|misbehaving)|TLS handshake|request canceled/i,
    'its registry cannot be reached: get it with docker build, docker pull or docker load',
  ],
  [/executable file not found in/i, 'the image has no such program: check command and entrypoint'],
  [/bind source path does not exist/i, 'create that folder on the host, or correct the volume'],
]

/** What to do about what the engine said, to `error` or to its cause; undefined if not known. */
export const findEngineHint = (error: unknown): string | undefined => {
  const message = inChain(error)?.message ?? ''
  return BY_WORDS.find(([words]) => words.test(message))?.[1]
}

/** Whether the engine has no room left: then no other advice helps. */
export const isDiskFull = (error: unknown): boolean =>
  /no space left on device/i.test(inChain(error)?.message ?? '')

/** Whether a registry refuses an image without a login, or with this one. */
export const requiresLogin = (message: string): boolean => WANTS_LOGIN.test(message)

const inChain = (error: unknown): DockerError | undefined => {
  for (let at = error; at instanceof Error; at = at.cause) {
    if (at instanceof DockerError) return at
  }
  return undefined
}

/** The engine's words for a port of the host that somebody else has. */
const TAKEN = /port is already allocated|address already in use|ports are not available/i
/** The first address that stands for itself: others are of the container behind it. */
const PORT = /(?:^|\s)(?:[\d.]+|\[[^\]]*\]):(\d+)(?=[ :/]|$)/

/**
 * What the engine said when a container did not start because a port of its host is taken, and the
 * port if it named one; undefined for every other failure.
 */
export const parsePortConflict = (
  error: unknown,
): { message: string; port?: number } | undefined => {
  const message = isDockerError(error) ? String(error.facts['message']) : ''
  if (!TAKEN.test(message)) return undefined
  const port = PORT.exec(message)?.[1]
  return { message, ...(port !== undefined && { port: Number(port) }) }
}
