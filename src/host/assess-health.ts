import { duringOutage, findSilentKeys } from '../runtime/health/during-outage.ts'
import { type Clocks, underStrain } from '../runtime/health/under-strain.ts'
import type { EngineOutage } from '../runtime/health/watch-engine.ts'
import type { ObservedReplicas } from '../runtime/replicas/observed-replicas.ts'
import { toReplicaReports } from '../runtime/replicas/replica-report.ts'
import type { LocalReplicas } from '../scheduler/claims.ts'
import type { HostHealthFacts } from '../scheduler/health/records.ts'

/** The faults of a host, and its replicas as far as they can be trusted. */
export type HealthAssessment = Pick<LocalReplicas, 'reports'> & {
  facts: HostHealthFacts
  replicas: ObservedReplicas | undefined
}

type CurrentLoad = Clocks & { isStrained: boolean; overload: string | undefined }

export const assessHealth = (
  observed: ObservedReplicas | undefined,
  outage: EngineOutage | undefined,
  diskWarnings: readonly string[],
  load?: CurrentLoad,
): HealthAssessment => {
  const excused = observed && load?.isStrained ? underStrain(observed, load) : observed
  const replicas = excused && outage ? duringOutage(excused, outage.verdicts) : excused
  const engineFault = outage && {
    reason: outage.reason,
    isLasting: outage.isLasting,
    silent: observed ? findSilentKeys(observed, outage.verdicts) : [],
  }
  return {
    facts: {
      ...(diskWarnings.length > 0 && { diskWarnings }),
      ...(engineFault && { engineFault }),
      ...(load?.overload !== undefined && { overload: load.overload }),
    },
    replicas,
    reports: replicas && toReplicaReports(replicas),
  }
}
