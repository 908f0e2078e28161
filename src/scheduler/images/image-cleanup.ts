import type { Table } from '../../cluster/store/table.ts'
import { IMAGE_CLEANUP } from '../../spec/settings/host-settings.ts'
import { getRecord } from '../records/define-record.ts'
import { settingCodec } from '../records/kinds.ts'

/** A value of a later version counts as `off`, which removes nothing. */
export const isImageCleanupOn = (table: Pick<Table, 'get'>): boolean =>
  (getRecord(table, settingCodec, IMAGE_CLEANUP) ?? 'on') === 'on'
