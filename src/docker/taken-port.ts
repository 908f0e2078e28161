import { isDockerError } from './errors.ts'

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
