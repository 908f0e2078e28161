import type { Table } from '../../cluster/store/table.ts'
import { splitServiceKey } from '../../lib/replica-key.ts'
import { diffSpecs } from '../../spec/service/diff-specs.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { readVersionVector } from '../records/state-reader.ts'
import { type ClusterState, hostName, type ServiceEdit } from '../state.ts'
import type { ClusterView } from '../view.ts'
import { putRelease } from './history-codec.ts'
import { findRelease, historyOf } from './lineage.ts'
import type { Release } from './release.ts'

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

export const nextReleaseNumber = (state: ClusterState, serviceKey: string): number =>
  (historyOf(state, serviceKey).releases.at(-1)?.number ?? 0) + 1

const deployedSpec = (serviceKey: string, { services }: ClusterState): ServiceSpec | undefined => {
  const service = services.get(serviceKey)
  return service?.deleting ? undefined : service?.spec
}

export const describeVersion = (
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
