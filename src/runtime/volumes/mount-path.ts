import { posix } from 'node:path'

/** Without trailing slashes and dots; /var/run is a link to /run on every Linux. */
export const normalizeMountPath = (path: string): string => {
  const normal = posix.normalize(`/${path}`).replace(/(.)\/$/, '$1')
  return normal.replace(/^\/var\/run(?=\/|$)/, '/run')
}
