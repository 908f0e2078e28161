import { posix } from 'node:path'

/** Drops dot segments and a trailing slash, and resolves /var/run, which links to /run on Linux. */
export const normalizeMountPath = (path: string): string => {
  const normal = posix.normalize(`/${path}`).replace(/(.)\/$/, '$1')
  return normal.replace(/^\/var\/run(?=\/|$)/, '/run')
}

/** Whether `path` is `directory` or lies inside it. */
export const isWithin = (path: string, directory: string): boolean => {
  const [inner, outer] = [normalizeMountPath(path), normalizeMountPath(directory)]
  return inner === outer || inner.startsWith(outer === '/' ? '/' : `${outer}/`)
}

const SYSTEM_PATH =
  /^\/(etc|var|usr|tmp|var\/log|etc\/machine-id)?$|^\/(proc|sys|dev|boot|cgroup|(var\/)?run|(usr\/)?lib\/modules|var\/(lib\/docker|log\/journal))(\/|$)/

/** It describes its machine, so a copy of it is of no use. */
export const isSystemPath = (path: string): boolean => SYSTEM_PATH.test(path)

/**
 * Host paths that exist on every host and hold no data, so mounting them does not pin a service.
 */
export const UNIVERSAL_PATHS = /^\/(etc\/(localtime|timezone)$|usr\/share\/zoneinfo)/

/** Sockets, devices and the kernel's files. */
const WITHOUT_DATA =
  /^\/(proc|sys|dev|cgroup|(var\/)?run|(usr\/)?lib\/modules|etc\/machine-id)(\/|$)|\.sock(et)?$/

/** Whether a service that mounts this path for writing may keep files there. */
export const mayHoldData = (path: string): boolean =>
  !WITHOUT_DATA.test(path) && !UNIVERSAL_PATHS.test(path)
