import type { ContainerState } from '../../drivers/docker/container-types.ts'

export type HealthStatus = 'starting' | 'healthy' | 'unhealthy'

/** What the engine says of a child that has a health check. */
export type ContainerHealth = {
  status: HealthStatus
  /** When the last check ended; 0: none has. */
  checkedAt: number
  /** What it printed. */
  output: string
}

const OUTPUT_MAX = 500

export const toContainerHealth = ({
  Health,
}: Pick<ContainerState, 'Health'>): ContainerHealth | undefined => {
  if (!Health || Health.Status === 'none') return undefined
  const last = Health.Log?.at(-1)
  return {
    status: Health.Status,
    checkedAt: Math.max(0, Date.parse(last?.End ?? '') || 0),
    output: (last?.Output ?? '').trim().slice(0, OUTPUT_MAX),
  }
}
