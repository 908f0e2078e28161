// The steps of a replacement that need no authority.
import { randomBytes } from 'node:crypto'
import type { Table } from '../../cluster/store/table.ts'
import { createKeyPem } from '../../lib/jws.ts'
import { CLUSTER_RECORD } from '../../scheduler/ingress/certificate-records.ts'
import {
  LOCAL_ISSUER,
  listCertificates,
  readThumbprint,
} from '../../scheduler/ingress/certificates.ts'
import { isExposed, type SecretIdentity } from '../../scheduler/ingress/exposed-keys.ts'
import { ensureLocalAuthority } from '../../scheduler/ingress/local-authority.ts'
import { readRecords, updateRecord } from '../../scheduler/records/define-record.ts'
import {
  acmeAccountCodec,
  certificateCodec,
  orderFailureCodec,
  retiredKeyCodec,
} from '../../scheduler/records/kinds.ts'
import { INVALID_DIRECTORY } from '../../spec/ingress/settings.ts'
import type { KeyReplacementPlan } from './plan-key-replacement.ts'

export const replaceRecords = (
  table: Table,
  plan: KeyReplacementPlan,
  secret: SecretIdentity,
): void => {
  if (plan.hasExposedAuthority) ensureLocalAuthority(table, secret)
  if (plan.exposedAccount) retireAccountKey(table, plan.exposedAccount.key, secret)
  for (const { id, awaits, routed, ...certificate } of plan.certificates) {
    if (!awaits && certificate.issuer === LOCAL_ISSUER)
      updateRecord(table, certificateCodec, id, undefined)
    // A host that was away may bring one that is newer than its successor, and so is served.
    if (awaits === 'successor' && routed?.issued.some((each) => !isExposed(each, secret)))
      updateRecord(table, certificateCodec, id, { ...certificate, issuedAt: 0 }, 'amend')
  }
  // A former authority may be gone for good. By now it has forgotten the account's validations.
  for (const { id, isInUse } of plan.retiredKeys)
    if (!isInUse && table.isOld(retiredKeyCodec.key(id)))
      updateRecord(table, retiredKeyCodec, id, undefined)
}

const retireAccountKey = (table: Table, key: string, { id: secretId }: SecretIdentity): void => {
  const isIntact = readThumbprint(table) !== undefined
  for (const directory of isIntact ? listUsedDirectories(table) : [])
    updateRecord(table, retiredKeyCodec, randomBytes(8).toString('hex'), { key, directory })
  updateRecord(table, acmeAccountCodec, CLUSTER_RECORD, { key: createKeyPem(), secretId })
}

/** Each order leaves a certificate or a failure. */
const listUsedDirectories = (table: Table): string[] => {
  const failures = readRecords(table.records(), orderFailureCodec).values()
  const issuers = new Set([...listCertificates(table), ...failures].map(({ issuer }) => issuer))
  return [...issuers].filter((issuer) => issuer !== LOCAL_ISSUER && issuer !== INVALID_DIRECTORY)
}
