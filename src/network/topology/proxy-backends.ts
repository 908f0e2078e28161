import type { Backend } from '../endpoints/endpoint.ts'

export type BackendCandidate = { backend: Backend; isReady: boolean }

/** The key of the service's address on the legacy network. Other hosts request it by its hash. */
export const proxyKey = ({ project, name }: { project: string; name: string }): string =>
  `${name}.${project}`

/** Nothing listens here, so the proxy holds a connection for a while, until there is a container. */
export const PLACEHOLDER_BACKEND: Backend = {
  id: '',
  ip: '127.0.0.1',
  port: 1,
  isRemoteProxy: false,
}

/** Falls back to running replicas: a program may answer before its health check passes. */
export const preferReady = (candidates: readonly BackendCandidate[]): Backend[] => {
  if (candidates.length === 0) return [PLACEHOLDER_BACKEND]
  const ready = candidates.filter(({ isReady }) => isReady)
  return (ready.length > 0 ? ready : candidates).map(({ backend }) => backend)
}
