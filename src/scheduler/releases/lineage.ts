// Relates a service's releases to its record. The record does not name its release, because a host
// of an older version would drop or keep that field without knowing which is right.
import type { ClusterState, ServiceRecord, ServiceVersion } from '../state.ts'
import { EMPTY_HISTORY, hasOutcome, type Release, type ServiceHistory } from './release.ts'

export const historyOf = ({ histories }: ClusterState, serviceKey: string): ServiceHistory =>
  histories.get(serviceKey) ?? EMPTY_HISTORY

/** The record descends from a concurrent edit, and not from this one. */
export const isOverruled = (release: Release, { versionVector }: ServiceRecord): boolean =>
  hasOutcome(release, 'overruled') ||
  Object.entries(release.versionVector).some(([host, count]) => count > (versionVector[host] ?? 0))

/** The releases that have led to the record since the service was last removed, oldest first. */
export const findLineage = (releases: readonly Release[], service: ServiceRecord): Release[] => {
  const ancestors = releases.filter((release) => !isOverruled(release, service))
  return ancestors.slice(ancestors.findLastIndex(({ removedAt }) => removedAt !== undefined) + 1)
}

/** The release that the record says was rolled back automatically. */
export const findRolledBack = (
  lineage: readonly Release[],
  { spec, rolloutFailure }: ServiceRecord,
): Release | undefined =>
  lineage.findLast(({ version }) => version === rolloutFailure?.version && version !== spec.version)

/** The release of the desired version. Undefined if a host that keeps no history has deployed it. */
export const findCurrent = (
  lineage: readonly Release[],
  service: ServiceRecord,
): Release | undefined => {
  const rolledBack = findRolledBack(lineage, service)
  const standing = lineage.filter(
    (release) => release !== rolledBack && !hasOutcome(release, 'rolled-back'),
  )
  const index = standing.findLastIndex(({ version }) => version === service.spec.version)
  const wasReplaced = standing.slice(index + 1).some((later) => hasOutcome(later, 'deployed'))
  return wasReplaced ? undefined : standing[index]
}

/** The release from which the service, or a container of it, has this version. */
export const findRelease = (
  state: ClusterState,
  serviceKey: string,
  version: string,
): Release | undefined => {
  const { releases } = historyOf(state, serviceKey)
  const service = state.services.get(serviceKey)
  const lineage = service ? findLineage(releases, service) : []
  if (service?.spec.version === version && !service.deleting) return findCurrent(lineage, service)
  const hasVersion = (release: Release): boolean => release.version === version
  return lineage.findLast(hasVersion) ?? releases.findLast(hasVersion)
}

/** The versions that a service's record holds, the desired one first. */
export const versionsInRecord = (service: ServiceRecord): ServiceVersion[] => {
  const { spec, home, rollbackTarget, rollbackHome = home, lastStable } = service
  return [
    { spec, home },
    ...(rollbackTarget ? [{ spec: rollbackTarget, home: rollbackHome }] : []),
    ...(lastStable ? [lastStable] : []),
  ]
}

/** What a rollback to this version would deploy, if it is still known. */
export const findSpec = (
  version: string,
  service: ServiceRecord,
  { specs }: ServiceHistory,
): ServiceVersion | undefined =>
  versionsInRecord(service).find(({ spec }) => spec.version === version) ?? specs.get(version)
