import type { ApiBody } from '../../../api/schema/components.ts'
import type { PlacementConstraint } from '../../../spec/service/service-spec.ts'
import { type HostAccess, openHostAccess, type VolumeCluster } from '../host-access.ts'
import { knowsSets, newTransferId } from './archive-host.ts'
import type { RestoredVolume } from './plan-restore.ts'

export type ImportOutcome = ApiBody<'SetImportResult'>

/** A host that has agreed to take some volumes, in the handover `id`. */
export type ImportTarget = {
  id: string
  access: HostAccess
  volumes: readonly RestoredVolume[]
  expected: ImportOutcome
  submit(options?: { dry_run: true }): Promise<ImportOutcome>
}

/** Rejects if the host refuses. An older node takes only one volume. */
export const openImportTarget = async (
  cluster: VolumeCluster,
  host: string,
  volumes: readonly RestoredVolume[],
  constraints?: readonly PlacementConstraint[],
): Promise<ImportTarget> => {
  const [access, id] = [await openHostAccess(cluster, host), newTransferId()]
  const submit: ImportTarget['submit'] = async (options) => {
    if (knowsSets(cluster, host))
      return access.connect(cluster.local.signal).post('/v1/volumes/import-set', {
        id,
        volumes: volumes.map(({ name, service, anonymous }) => ({ name, service, anonymous })),
        constraints,
        ...options,
      })
    await access.request('import', { id, volume: volumes[0]?.name, ...options })
    return { missing: [], earlier: [] }
  }
  return { id, access, volumes, submit, expected: await submit({ dry_run: true }) }
}
