import type { Table } from '../../../src/cluster/store/table.ts'
import {
  type Certificate,
  CLUSTER_RECORD,
} from '../../../src/scheduler/ingress/certificate-records.ts'
import { getRecord, putRecord } from '../../../src/scheduler/records/define-record.ts'
import { acmeAccountCodec, certificateCodec } from '../../../src/scheduler/records/kinds.ts'

export const OLD = { id: 'old', wasReplaced: false }
export const NEW = { id: 'new', wasReplaced: true }
export const NAME = 'shop.test'

/** By default it is from before the replacement. */
export const putCertificate = (
  table: Table,
  id: string,
  fields: Partial<Certificate> & { issuer: string },
): void => {
  const [notBefore, notAfter] = [table.now(), table.now() + 86_400_000]
  const defaults = { name: NAME, chain: id, key: 'PRIVATE KEY', secretId: OLD.id, issuedAt: 1 }
  const certificate = { ...defaults, notBefore, notAfter, renewAt: notAfter, ...fields }
  putRecord(table, certificateCodec, `${NAME}/${id}`, certificate)
}

export const putOldAccount = (table: Table, key: string): void =>
  putRecord(table, acmeAccountCodec, CLUSTER_RECORD, { key, secretId: OLD.id })

export const readAccountKey = (table: Table): string =>
  getRecord(table, acmeAccountCodec, CLUSTER_RECORD)?.key ?? ''
