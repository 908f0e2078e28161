import type { Advice } from '../../lib/steps.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import type { RiskCode } from '../../views/text/risk-texts.ts'

/** Without a `source`, which is a service's key, it applies to the whole unit. */
export type RiskCause = {
  code: RiskCode
  subject?: string | undefined
  steps?: Advice['steps']
  source?: string
}

/** Services that can only leave their host together, in a simulation of that host's death. */
export type StrandedUnit = {
  serviceKeys: readonly string[]
  deadHost: string
  after: ClusterView
  /** In Unix ms. */
  clock: number
}
