import { existsSync } from 'node:fs'

const STANDARD_SOCKET = '/var/run/docker.sock'

/**
 * The local engine's socket: the standard path, else below the host's root mount as in the 2015
 * Serfnode.
 */
export const defaultSocketPath = (
  env: NodeJS.ProcessEnv,
  exists: (path: string) => boolean = existsSync,
): string => {
  const socket = env['DOCKER_SOCKET'] ?? '/run/docker.sock'
  const candidates = [STANDARD_SOCKET, `${env['HOST_PREFIX'] ?? '/host'}${socket}`, socket]
  return candidates.find(exists) ?? STANDARD_SOCKET
}
