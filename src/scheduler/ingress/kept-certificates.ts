import type { Table } from '../../cluster/store/table.ts'
import { readRecords } from '../records/define-record.ts'
import { certificateCodec, orderFailureCodec } from '../records/kinds.ts'
import type { OrderFailure } from './certificate-records.ts'

/**
 * When the last certificate or back-off ends; undefined if none is left. Until then a new node would
 * order again, which authorities limit, or have another local root.
 */
export const findCertificatesEnd = (table: Pick<Table, 'records' | 'now'>): string | undefined => {
  const records = table.records()
  const end = Math.max(
    ...[...readRecords(records, certificateCodec).values()].map(({ notAfter }) => notAfter),
    ...[...readRecords(records, orderFailureCodec).values()].map(failureEnd),
  )
  return end > table.now() ? new Date(end).toISOString() : undefined
}

/** Authorities count a failure for an hour. */
export const failureEnd = ({ at, retryAt }: OrderFailure): number =>
  Math.max(retryAt, at + 3_600_000)
