// A service's record knows only how its last rollout went. These rules copy that to the release.
import { runsAtUp } from '../../spec/service/service-spec.ts'
import { hasFailed } from '../jobs/run-status.ts'
import { findFailedReplica } from '../rollout.ts'
import type { Slot } from '../slots.ts'
import { previousVersion, type ServiceRecord } from '../state.ts'
import { findCurrent, findLineage, findRolledBack, isOverruled } from './lineage.ts'
import type { Release, StoredOutcome } from './release.ts'

type Verdict = { outcome: StoredOutcome; reason?: string | undefined }

const MAX_REASON_LENGTH = 300

/** The releases whose outcome has changed, each with its new one. */
export const advanceOutcomes = (
  releases: readonly Release[],
  service: ServiceRecord,
  slots: readonly Slot[],
): Release[] => {
  const lineage = findLineage(releases, service)
  const [current, rolledBack] = [findCurrent(lineage, service), findRolledBack(lineage, service)]
  const stable = lineage.findLast(
    ({ version }) => version === previousVersion(service)?.spec.version,
  )
  const judge = (release: Release): Verdict | undefined => {
    if (isOverruled(release, service)) return { outcome: 'overruled' }
    if (release === rolledBack)
      return { outcome: 'rolled-back', reason: service.rolloutFailure?.reason }
    if (release === current) return judgeCurrent(release, service, slots)
    // An older host may have finished its rollout and begun the next, unseen by this one.
    return release === stable && !release.outcome ? { outcome: 'deployed' } : undefined
  }
  return releases.flatMap((release) => {
    const verdict = judge(release)
    return verdict && verdict.outcome !== release.outcome ? withVerdict(release, verdict) : []
  })
}

/** A replica that fails after the rollout does not change how the rollout went. */
const judgeCurrent = (
  { outcome }: Release,
  service: ServiceRecord,
  slots: readonly Slot[],
): Verdict | undefined => {
  if (runsAtUp(service.spec)) return judgeRun(slots)
  if (service.converged || service.spec.schedule) return { outcome: 'deployed' }
  const failure = outcome === undefined ? findFailedReplica(service, slots) : undefined
  return failure && { outcome: 'failed', reason: failure.reason }
}

/** The latest run of a job decides. */
const judgeRun = (slots: readonly Slot[]): Verdict | undefined => {
  const runs = slots.flatMap(({ run }) => run ?? [])
  const failed = runs.find(({ state }) => hasFailed(state) || state === 'unplaced')
  if (failed) return { outcome: 'failed', reason: failed.record?.reason ?? failed.reason }
  const hasSucceeded = runs.length > 0 && runs.every(({ state }) => state === 'succeeded')
  return hasSucceeded ? { outcome: 'deployed' } : undefined
}

const withVerdict = (
  { reason: _, ...release }: Release,
  { outcome, reason }: Verdict,
): Release => ({
  ...release,
  outcome,
  ...(reason !== undefined && { reason: reason.slice(0, MAX_REASON_LENGTH) }),
})
