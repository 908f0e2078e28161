import type { Table } from '../../cluster/store/table.ts'
import type { AcmeDns } from '../../spec/ingress/acme-dns.ts'
import { getRecord, updateRecord } from '../records/define-record.ts'
import { acmeDnsCodec } from '../records/kinds.ts'

export const readAcmeDns = (table: Pick<Table, 'get'>, project: string): AcmeDns | undefined =>
  getRecord(table, acmeDnsCodec, project)

/** Undefined removes the record. */
export const setAcmeDns = (table: Table, project: string, dns: AcmeDns | undefined): void =>
  updateRecord(table, acmeDnsCodec, project, dns)
