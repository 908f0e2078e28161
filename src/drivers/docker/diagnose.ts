import { DockerError, isDockerError } from './errors.ts'

/** Each registry words this differently. */
const LOGIN_REQUIRED =
  /no basic auth credentials|unauthorized|authentication required|access (denied|forbidden)|: denied$/i

/** Common engine errors, each with a short hint on what to do. */
const HINTS: [RegExp, string][] = [
  [/no space left on device/i, "the engine's disk is full: docker system df shows what uses it"],
  [
    /port is already allocated|ports are not available|address already in use/i,
    'another program uses that port of the host: find it with docker ps or ss -ltnup',
  ],
  [
    /No such image|pull access denied|repository does not exist|manifest.* unknown|manifest unknown/i,
    'check its name, or get it with docker build or docker pull',
  ],
  [LOGIN_REQUIRED, 'log in to its registry: docker login; a node needs its config.json mounted'],
  [
    /(lookup|dial tcp|proxyconnect).*(no such host|refused|timeout|unreachable|misbehaving)|TLS handshake|request canceled/i,
    'its registry cannot be reached: get it with docker build, docker pull or docker load',
  ],
  [/executable file not found in/i, 'the image has no such program: check command and entrypoint'],
  [/bind source path does not exist/i, 'create that folder on the host, or correct the volume'],
]

/** A hint for the engine error in `error` or its causes; undefined if there is none. */
export const findEngineHint = (error: unknown): string | undefined => {
  const message = findDockerError(error)?.message ?? ''
  return HINTS.find(([pattern]) => pattern.test(message))?.[1]
}

/** Whether the engine's disk is full, in which case no other hint helps. */
export const isDiskFull = (error: unknown): boolean =>
  /no space left on device/i.test(findDockerError(error)?.message ?? '')

/** Whether a registry refused an image because credentials are missing or wrong. */
export const requiresLogin = (message: string): boolean => LOGIN_REQUIRED.test(message)

const findDockerError = (error: unknown): DockerError | undefined => {
  for (let current = error; current instanceof Error; current = current.cause) {
    if (current instanceof DockerError) return current
  }
  return undefined
}

/** The engine's messages for a host port that is in use. */
const PORT_IN_USE = /port is already allocated|address already in use|ports are not available/i
/** Matches the first standalone address. Later ones belong to the container. */
const HOST_PORT = /(?:^|\s)(?:[\d.]+|\[[^\]]*\]):(\d+)(?=[ :/]|$)/

/**
 * If a container failed to start because a host port is in use, returns the engine's message and the
 * port, if it names one. Undefined for any other error.
 */
export const parsePortConflict = (
  error: unknown,
): { message: string; port?: number } | undefined => {
  const message = isDockerError(error) ? String(error.facts['message']) : ''
  if (!PORT_IN_USE.test(message)) return undefined
  const port = HOST_PORT.exec(message)?.[1]
  return { message, ...(port !== undefined && { port: Number(port) }) }
}
