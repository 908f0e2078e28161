// Up to 1.0.0. Such a host deploys without recording a release.
import * as v from 'valibot'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { findLineage, findSpec, historyOf } from '../releases/lineage.ts'
import { describeVersion, nextReleaseNumber } from '../releases/new-release.ts'
import { type Release, TimeSchema } from '../releases/release.ts'
import {
  type ClusterState,
  hostName,
  previousVersion,
  type ServiceRecord,
  type VersionVector,
} from '../state.ts'

/**
 * The releases to add for a service whose version has none. All hosts derive the same records, so
 * it does not matter how many write them.
 */
export const inferReleases = (
  serviceKey: string,
  service: ServiceRecord,
  state: ClusterState,
  editedAt: number | undefined,
): Release[] => {
  const history = historyOf(state, serviceKey)
  const { spec, versionVector, converged, rollbackTarget } = service
  const previous = previousVersion(service)?.spec
  const earlier: Release[] =
    previous && history.releases.length === 0
      ? [{ ...inferred(1, previous), versionVector: {}, outcome: 'deployed' }]
      : []
  const last = findLineage(history.releases, service).at(-1)
  const replaced = previous ?? (last && findSpec(last.version, service, history)?.spec)
  const editor = findOnlyEditor(versionVector, last?.versionVector ?? {})
  // The last edit of a service that was deployed long ago may be any `up` or `scale` since.
  const isRecent = history.releases.length > 0 || !converged || rollbackTarget !== undefined
  const release = {
    ...inferred(nextReleaseNumber(state, serviceKey) + earlier.length, spec, replaced),
    versionVector,
    ...(isRecent && v.is(TimeSchema, editedAt) && { at: editedAt }),
    ...(editor !== undefined && { host: hostName(state, editor) }),
  }
  return [...earlier, release]
}

const inferred = (number: number, spec: ServiceSpec, replaced?: ServiceSpec) => ({
  id: `${number}.${spec.version}`,
  number,
  ...describeVersion(spec, replaced),
})

const findOnlyEditor = (after: VersionVector, before: VersionVector): string | undefined => {
  const editors = Object.keys(after).filter((host) => (after[host] ?? 0) > (before[host] ?? 0))
  return editors.length === 1 ? editors[0] : undefined
}
