// Stores a user's edits of services, each as the next version by this host.

import type { Table } from '../cluster/store/table.ts'
import type { ServiceSpec } from '../spec/service/service-spec.ts'
import { putRecord, updateRecord } from './records/define-record.ts'
import { autoscaleCodec, scheduleCodec, serviceCodec } from './records/kinds.ts'
import { readVersionVector } from './records/state-reader.ts'
import type { ServiceEdit } from './state.ts'

export const writeEdits = (table: Table, self: string, edits: readonly ServiceEdit[]): void => {
  for (const [serviceKey, service] of edits) {
    const counts = readVersionVector(table, serviceKey)
    const versionVector = { ...counts, [self]: (counts[self] ?? 0) + 1 }
    putRecord(table, serviceCodec, serviceKey, { ...service, versionVector })
    const { schedule, autoscale }: Partial<ServiceSpec> = service.deleting ? {} : service.spec
    if (!schedule) updateRecord(table, scheduleCodec, serviceKey, undefined)
    if (!autoscale) updateRecord(table, autoscaleCodec, serviceKey, undefined)
  }
}
