// Applies `planKeyReplacement` to the table, and hands out the requests to authorities. The hosts take
// turns, since the first may be unable to reach one, or have joined later and not know of the
// replacement yet. A step that is made twice does no harm.

import { randomBytes } from 'node:crypto'
import type { Table } from '../../cluster/store/table.ts'
import { createKeyPem } from '../../lib/jws.ts'
import { backoffMs, DAY_MS } from '../../lib/time.ts'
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
import { HOUR_MS } from '../certificates/limits.ts'
import type { FailedOrder } from '../certificates/order-records.ts'
import { PROXY_GRACE_MS, TURN_MS } from '../certificates/plan-orders.ts'
import {
  type KeyReplacementPlan,
  planKeyReplacement,
  type ReplacementInput,
} from './plan-key-replacement.ts'

/** `record` is the key in the table that is removed once the authority has agreed. */
export type AuthorityRequest = { record: string; directory: string; key: string } & (
  | { type: 'change-key' }
  | { type: 'revoke'; name: string; chain: string }
)

const RETRY = { firstMs: 15_000, maxMs: HOUR_MS }
/** Every host tries soon, so that each can tell a user why it fails. */
const MAX_TURNS = 6

/** Times are of a monotonic clock. */
export const createKeyReplacer = (table: Table) => {
  const failures = new Map<string, { reason: string; count: number; retryAt: number }>()
  const pausedUntil = new Map<string, number>()
  let turn = { work: '', since: 0 }

  return {
    /** `rank` is this host's among those that can act. The requests are due now. */
    advance: (input: ReplacementInput, rank: number, now: number) => {
      const idle = { requests: [], waitMs: Number.POSITIVE_INFINITY }
      if (rank < 0) return idle
      const [plan, index] = [planKeyReplacement(table, input), table.index()]
      const requests = listRequests(plan)
      // The turns start over for as long as any host makes progress.
      const work = [input.secret.id, ...requests.map(({ record }) => record)].join()
      if (work !== turn.work) turn = { work, since: now }
      const turnAt = turn.since + Math.min(rank, MAX_TURNS) * TURN_MS
      if (turnAt > now) return { ...idle, waitMs: turnAt - now }
      replaceRecords(table, plan, input.secret)
      // The state of the proxies is out of date after a write.
      if (table.index() !== index) return { ...idle, waitMs: 0 }
      const dueAt = ({ type, record, directory }: AuthorityRequest): number => {
        const isEarly = type === 'change-key' && plan.withOldThumbprint.length > 0
        const delayMs = isEarly ? PROXY_GRACE_MS : 0
        const retryAt = failures.get(record)?.retryAt ?? 0
        return Math.max(turnAt + delayMs, retryAt, pausedUntil.get(directory) ?? 0)
      }
      return {
        requests: requests.filter((request) => dueAt(request) <= now),
        waitMs: Math.min(...requests.map(dueAt).filter((at) => at > now)) - now,
      }
    },

    finish: (request: AuthorityRequest, failure: FailedOrder | undefined, now: number): void => {
      const count = failures.get(request.record)?.count ?? 0
      failures.delete(request.record)
      if (failure) {
        const { reason, retryAfterMs = 0 } = failure
        const retryAt = now + backoffMs(count, RETRY)
        failures.set(request.record, { reason, count: count + 1, retryAt })
        pausedUntil.set(request.directory, now + Math.min(retryAfterMs, DAY_MS))
      } else table.put(request.record, undefined)
    },

    /** Why this host's last request about a record has failed. */
    findFailure: (record: string): string | undefined => failures.get(record)?.reason,
  }
}

/** None while the account's key is exposed: an account must not be changed to that one. */
const listRequests = (plan: KeyReplacementPlan): AuthorityRequest[] => {
  if (plan.exposedAccount) return []
  const changes = plan.retiredKeys.map(({ id, key, directory }) => ({
    type: 'change-key' as const,
    record: retiredKeyCodec.key(id),
    directory,
    key,
  }))
  const revocations = plan.certificates
    .filter(({ awaits, issuer }) => !awaits && issuer !== LOCAL_ISSUER)
    .map(({ id, issuer, name, chain, key }) => ({
      type: 'revoke' as const,
      record: certificateCodec.key(id),
      directory: issuer,
      name,
      chain,
      key,
    }))
  return [...changes, ...revocations]
}

// The steps of a replacement that need no authority.

const replaceRecords = (table: Table, plan: KeyReplacementPlan, secret: SecretIdentity): void => {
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
