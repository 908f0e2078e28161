// Makes the record of a release: for a user's edit on this host, or for one that left none.
import * as v from 'valibot'
import type { Table } from '../../cluster/store/table.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import { diffSpecs } from '../../spec/service/diff-specs.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { readVersionVector } from '../records/state-reader.ts'
import {
  type ClusterState,
  hostName,
  previousVersion,
  type ServiceEdit,
  type ServiceRecord,
  type VersionVector,
} from '../state.ts'
import type { ClusterView } from '../view.ts'
import { putRelease } from './history-codec.ts'
import { findLineage, findRelease, findSpec, historyOf } from './lineage.ts'
import { type Release, TimeSchema } from './release.ts'

export type NewRelease = { service: string; number: number; version: string }

/** What the history records about the command. */
export type ReleaseSource = Pick<Release, 'user' | 'git' | 'deploy'>

const MAX_CHANGES = 20
const MAX_NAME_LENGTH = 100

/** Whether the edit deploys a version that the service does not have. `scale` never does. */
export const isRelease = ([serviceKey, { spec }]: ServiceEdit, state: ClusterState): boolean =>
  deployedSpec(serviceKey, state)?.version !== spec.version

/** Call it once the edits are written, with the view from before them. */
export const recordReleases = (
  table: Table,
  { self, state }: ClusterView,
  edits: readonly ServiceEdit[],
  { user, deploy, ...source }: ReleaseSource,
): NewRelease[] =>
  edits
    .filter((edit) => isRelease(edit, state))
    .map(([serviceKey, { spec, isRollback }]) => {
      const number = nextReleaseNumber(state, serviceKey)
      const origin = isRollback ? findRelease(state, serviceKey, spec.version) : undefined
      const { git } = origin ?? source
      putRelease(table, serviceKey, {
        id: `${number}.${self}`,
        number,
        versionVector: readVersionVector(table, serviceKey),
        at: Math.round(table.now()),
        host: hostName(state, self),
        ...(user && { user }),
        ...(git && { git }),
        ...(deploy !== undefined && { deploy }),
        ...describeVersion(spec, deployedSpec(serviceKey, state)),
        ...(origin && { rollbackTo: origin.number }),
      })
      return { service: splitServiceKey(serviceKey)[1], number, version: spec.version }
    })

/**
 * The releases to add for a service whose version has none, because a host of an older version
 * deployed it. All hosts derive the same records, so it does not matter how many write them.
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

export const nextReleaseNumber = (state: ClusterState, serviceKey: string): number =>
  (historyOf(state, serviceKey).releases.at(-1)?.number ?? 0) + 1

const deployedSpec = (serviceKey: string, { services }: ClusterState): ServiceSpec | undefined => {
  const service = services.get(serviceKey)
  return service?.deleting ? undefined : service?.spec
}

const describeVersion = (
  spec: ServiceSpec,
  replaced: ServiceSpec | undefined,
): Pick<Release, 'version' | 'image' | 'changes'> => ({
  version: spec.version,
  image: toReleaseImage(spec),
  ...(replaced && { changes: limitChanges(diffSpecs(spec, replaced)) }),
})

export const toReleaseImage = (spec: ServiceSpec): Release['image'] => ({
  name: spec.image,
  id: spec.image_id,
  mark: spec.image_mark,
  ...(spec.image_digest !== undefined && { digest: spec.image_digest }),
})

export const limitChanges = (names: readonly string[]): string[] => [
  ...names.slice(0, MAX_CHANGES).map((name) => name.slice(0, MAX_NAME_LENGTH)),
  ...(names.length > MAX_CHANGES ? [`${names.length - MAX_CHANGES} more`] : []),
]
