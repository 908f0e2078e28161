// How much of a service's history is kept. Every host holds all of it in memory and on disk.
import { isDeepStrictEqual } from 'node:util'
import { isJob, type ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ServiceRecord } from '../state.ts'
import { findSpec, versionsInRecord } from './lineage.ts'
import type { KeptSpec, Release, ServiceHistory } from './release.ts'

export const MAX_RELEASES = 10
/** For the specs of one service together. Those in its record are available whatever their size. */
export const MAX_SPEC_BYTES = 512 * 1024
/** How long the releases of a removed service stay listed. Its specs go at once. */
export const REMOVED_HISTORY_MS = 30 * 24 * 3_600_000

/** The oldest go first, but a series of failures does not push out the versions that still run. */
export const findSurplusReleases = (
  releases: readonly Release[],
  service: ServiceRecord | undefined,
): Release[] => {
  if (releases.length <= MAX_RELEASES) return []
  const needed = (service ? versionsInRecord(service) : []).map(({ spec }) =>
    releases.findLast(
      ({ version, outcome }) =>
        version === spec.version && outcome !== 'overruled' && outcome !== 'rolled-back',
    ),
  )
  return releases
    .filter((release) => !needed.includes(release))
    .slice(0, releases.length - MAX_RELEASES)
}

/** The specs to store, by version. Undefined deletes one. */
export const findSpecChanges = (
  history: ServiceHistory,
  service: ServiceRecord,
): [version: string, kept: KeptSpec | undefined][] => {
  const wanted = selectSpecs(history, service)
  const surplus = [...history.specs.keys()].filter((version) => !wanted.has(version))
  return [
    ...surplus.map((version): [string, undefined] => [version, undefined]),
    ...[...wanted].filter(([version, kept]) => !isSameSpec(kept, history.specs.get(version))),
  ]
}

/** The newest that fit. No rollback runs an old version of a job, so none is kept. */
const selectSpecs = (history: ServiceHistory, service: ServiceRecord): Map<string, KeptSpec> => {
  const selected = new Map<string, KeptSpec>()
  if (isJob(service.spec)) return selected
  let bytes = 0
  for (const { version } of history.releases.toReversed()) {
    const kept = selected.has(version) ? undefined : findSpec(version, service, history)
    if (!kept || bytes + sizeOf(kept.spec) > MAX_SPEC_BYTES) continue
    bytes += sizeOf(kept.spec)
    selected.set(version, kept)
  }
  return selected
}

// The scheduler asks in every pass, and an unchanged record keeps its identity.
const sizes = new WeakMap<ServiceSpec, number>()
const equalSpecs = new WeakMap<ServiceSpec, ServiceSpec>()

/** Leaves out the replica count, so that a spec has one size wherever it is read from. */
const sizeOf = (spec: ServiceSpec): number => {
  const size = sizes.get(spec) ?? JSON.stringify({ ...spec, replicas: 0 }).length
  sizes.set(spec, size)
  return size
}

/** A rollback keeps the current replica count, so `scale` rewrites nothing. */
const isSameSpec = ({ spec, home }: KeptSpec, stored: KeptSpec | undefined): boolean => {
  if (home !== stored?.home) return false
  if (spec === stored.spec || equalSpecs.get(spec) === stored.spec) return true
  const isSame = isDeepStrictEqual({ ...spec, replicas: 0 }, { ...stored.spec, replicas: 0 })
  if (isSame) equalSpecs.set(spec, stored.spec)
  return isSame
}
