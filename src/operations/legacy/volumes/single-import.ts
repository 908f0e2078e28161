// Up to 1.1.0, for running hosts. Such a host imports one volume at a time, by another route.
import type { ApiBody } from '../../../api/schema/components.ts'
import { isOlderThan } from '../../../spec/versions/is-older-than.ts'
import type { HostView } from '../../../views/placement-view.ts'
import type { HostAccess } from '../../volumes/host-access.ts'

/** Resolves to undefined for a newer host, and sends it nothing. */
export const importOnOldHost = async (
  host: HostView,
  access: HostAccess,
  { id, volumes, dry_run }: ApiBody<'SetImport'>,
): Promise<ApiBody<'SetImportResult'> | undefined> => {
  if (!isOlderThan(host, '1.9.4')) return undefined
  await access.request('import', { id, volume: volumes[0]?.name, dry_run })
  return { missing: [], earlier: [] }
}
