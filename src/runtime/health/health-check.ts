import type { ContainerConfig } from '../../drivers/docker/container-types.ts'

type EngineHealthCheck = { cmd: string[]; intervalMs: number; timeoutMs: number; retries: number }

/** The engine's, for both interval and timeout. */
const DEFAULT_MS = 30_000
const DEFAULT_RETRIES = 3

/** A container's health check as the engine runs it. Undefined without one. */
export const readHealthCheck = ({
  Healthcheck,
  Shell,
}: Pick<ContainerConfig, 'Healthcheck' | 'Shell'>): EngineHealthCheck | undefined => {
  const { Test, Interval = 0, Timeout = 0, Retries } = Healthcheck ?? {}
  const [kind, ...args] = Test ?? []
  if (kind !== 'CMD' && kind !== 'CMD-SHELL') return undefined
  return {
    cmd: kind === 'CMD' ? args : [...(Shell ?? ['/bin/sh', '-c']), ...args],
    intervalMs: Interval / 1e6 || DEFAULT_MS,
    timeoutMs: Timeout / 1e6 || DEFAULT_MS,
    retries: Retries || DEFAULT_RETRIES,
  }
}
