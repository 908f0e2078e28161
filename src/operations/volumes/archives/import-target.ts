import type { ApiBody } from '../../../api/schema/components.ts'
import type { PlacementConstraint } from '../../../spec/service/service-spec.ts'
import { type HostAccess, openHostAccess, type VolumeCluster } from '../host-access.ts'
import { newTransferId } from './archive-host.ts'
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

/** Rejects if the host refuses. */
export const openImportTarget = async (
  cluster: VolumeCluster,
  host: string,
  volumes: readonly RestoredVolume[],
  constraints?: readonly PlacementConstraint[],
): Promise<ImportTarget> => {
  const access = await openHostAccess(cluster, host)
  const id = newTransferId()
  const set = volumes.map(({ name, service, anonymous }) => ({ name, service, anonymous }))
  const submit: ImportTarget['submit'] = (options) =>
    access
      .connect(cluster.local.signal)
      .post('/v1/volumes/import-set', { id, volumes: set, constraints, ...options })
  return { id, access, volumes, submit, expected: await submit({ dry_run: true }) }
}
