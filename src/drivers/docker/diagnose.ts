import { type EngineCause, hasCause } from './causes.ts'
import { DockerError, isDockerError, isEngineOff } from './errors.ts'

/** Common engine errors, each with a short hint on what to do. */
const HINTS: [EngineCause, string][] = [
  ['disk-full', "the engine's disk is full: docker system df shows what uses it"],
  [
    'port-in-use',
    'another program uses that port of the host: find it with docker ps or ss -ltnup',
  ],
  ['no-such-image', 'check its name, or get it with docker build or docker pull'],
  ['login-required', 'log in to its registry: docker login; a node needs its config.json mounted'],
  [
    'registry-unreachable',
    'its registry cannot be reached: get it with docker build, docker pull or docker load',
  ],
  ['no-such-program', 'the image has no such program: check command and entrypoint'],
  ['no-bind-source', 'create that folder on the host, or correct the volume'],
  [
    'mount-below-link',
    "this Docker cannot reach the files of a container with a mount below a symbolic link: update Docker, or mount at the link's target, such as /run for /var/run",
  ],
]

/** A hint for the engine error in `error` or its causes; undefined if there is none. */
export const findEngineHint = (error: unknown): string | undefined => {
  const message = findDockerError(error)?.message ?? ''
  return HINTS.find(([cause]) => hasCause(message, cause))?.[1]
}

/** Whether the engine's disk is full, in which case no other hint helps. */
export const isDiskFull = (error: unknown): boolean => hasCause(findDockerError(error), 'disk-full')

/** Whether the engine has refused to mount this path of its host, which it then names. */
export const isMountRefused = (error: unknown, path: string): boolean =>
  isDockerError(error) && !isEngineOff(error) && error.message.includes(path)

/** Whether a call has failed because the engine did not answer. */
export const isUnanswered = (error: unknown): boolean =>
  ['unreachable', 'timeout', 'closed'].includes(findDockerError(error)?.code ?? '')

const findDockerError = (error: unknown): DockerError | undefined => {
  for (let current = error; current instanceof Error; current = current.cause) {
    if (current instanceof DockerError) return current
  }
  return undefined
}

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
  if (!hasCause(message, 'port-in-use')) return undefined
  const port = HOST_PORT.exec(message)?.[1]
  return { message, ...(port !== undefined && { port: Number(port) }) }
}
