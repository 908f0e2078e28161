import { existsSync } from 'node:fs'

const USUAL = '/var/run/docker.sock'

/** This machine's engine: the usual place, else 2015's view of it through the host's root. */
export const defaultSocketPath = (
  env: NodeJS.ProcessEnv,
  exists: (path: string) => boolean = existsSync,
): string => {
  const socket = env['DOCKER_SOCKET'] ?? '/run/docker.sock'
  const candidates = [USUAL, `${env['HOST_PREFIX'] ?? '/host'}${socket}`, socket]
  return candidates.find(exists) ?? USUAL
}
