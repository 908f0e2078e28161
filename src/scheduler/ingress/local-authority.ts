// The cluster's own authority, for names such as `shop.localhost`. Each one that a host creates has a
// record, and the oldest counts: a user may trust its root already.

import { createPrivateKey, randomBytes } from 'node:crypto'
import type { Table } from '../../cluster/store/table.ts'
import { createKeyPem } from '../../lib/jws.ts'
import { DAY_MS } from '../../lib/time.ts'
import { createAuthorityPem, createLeafPem } from '../../lib/x509.ts'
import { type KeyPair, LOCAL_DOMAINS } from '../../spec/ingress/routes.ts'
import { putRecord, readRecords } from '../records/define-record.ts'
import { localAuthorityCodec } from '../records/kinds.ts'
import { isExposed, type SecretIdentity } from './exposed-keys.ts'

const LEAF_LIFETIME_MS = 90 * DAY_MS
/** For visitors whose clocks are behind. */
const BACKDATE_MS = 3_600_000
/** Fixed, so that a wrong clock cannot spoil a root that users install once. */
const ROOT_VALIDITY = { notBeforeMs: Date.UTC(2020, 0), notAfterMs: Date.UTC(2100, 0) }

/** In PEM. Undefined until a local name has needed a certificate. */
export const readLocalRoot = (table: Pick<Table, 'records'>): string | undefined =>
  listLocalAuthorities(table)[0]?.root

/** The one that counts is first. */
export const listLocalAuthorities = (table: Pick<Table, 'records'>) =>
  [...readRecords(table.records(), localAuthorityCodec)]
    .map(([id, authority]) => ({ ...authority, id }))
    .sort((a, b) => a.createdAt - b.createdAt || (a.id < b.id ? -1 : 1))

/** A new key and its chain. Creates or replaces the authority if necessary. */
export const issueLocalCertificate = (
  table: Table,
  name: string,
  secret: SecretIdentity,
): KeyPair => {
  const authority = ensureLocalAuthority(table, secret)
  const key = createKeyPem()
  const notBeforeMs = table.now() - BACKDATE_MS
  const validity = { notBeforeMs, notAfterMs: notBeforeMs + LEAF_LIFETIME_MS }
  const leaf = createLeafPem(createPrivateKey(key), name, createPrivateKey(authority.key), validity)
  return { chain: `${leaf}${authority.root}`, key }
}

/** False for a local certificate whose authority has lost to another, or was replaced. */
export const isFromRoot = ({ chain }: Pick<KeyPair, 'chain'>, root: string | undefined): boolean =>
  root !== undefined && chain.endsWith(root)

/** Leaves exactly one authority in the table, whose key is not exposed. */
export const ensureLocalAuthority = (table: Table, secret: SecretIdentity) => {
  const authorities = listLocalAuthorities(table)
  const kept = authorities.find((authority) => !isExposed(authority, secret))
  for (const { id } of authorities)
    if (id !== kept?.id) putRecord(table, localAuthorityCodec, id, undefined)
  if (kept) return kept
  const key = createKeyPem()
  const root = createAuthorityPem(createPrivateKey(key), LOCAL_DOMAINS, ROOT_VALIDITY)
  const created = { root, key, createdAt: table.now(), secretId: secret.id }
  putRecord(table, localAuthorityCodec, randomBytes(8).toString('hex'), created)
  return created
}
