// What an order writes to the table when it begins and when it ends.
import type { Table } from '../../cluster/store/table.ts'
import { stableHash } from '../../lib/hash.ts'
import {
  type Certificate,
  CLUSTER_RECORD,
  type OrderFailure,
} from '../../scheduler/ingress/certificate-records.ts'
import { issueTime } from '../../scheduler/ingress/certificates.ts'
import { getRecord, putRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import {
  certificateCodec,
  orderBudgetCodec,
  orderFailureCodec,
} from '../../scheduler/records/kinds.ts'
import {
  failurePauseMs,
  listFailureTimes,
  ORDER_BURST,
  ORDER_LIMITS,
  spendBudget,
} from './limits.ts'
import type { ManagedName } from './managed-names.ts'
import { chooseRenewalTime } from './renewal.ts'

export type IssuedPair = Pick<Certificate, 'chain' | 'key' | 'notBefore' | 'notAfter'>

/** `retryAfterMs` is present if the authority asks for a pause. */
export type FailedOrder = Pick<OrderFailure, 'reason' | 'steps'> & {
  retryAfterMs?: number | undefined
}

/** After its deadline, the host of an order needs time to find the cause and to tell the others. */
const REPORTING_MS = 30_000

export const readBudget = (table: Table): number =>
  getRecord(table, orderBudgetCodec, CLUSTER_RECORD)?.fullAt ?? 0

const spend = (table: Table, orders: number): void =>
  putRecord(table, orderBudgetCodec, CLUSTER_RECORD, {
    fullAt: spendBudget(readBudget(table), table.now(), orders),
  })

export const recordStart = (
  table: Table,
  { name, issuer, method, setup, failure }: ManagedName,
  host: string,
): void => {
  const [at, { count = 0, reason = '', steps } = {}] = [table.now(), failure]
  const retryAt = at + failurePauseMs(count + 1)
  const orderingUntil = at + ORDER_LIMITS[method].timeoutMs + REPORTING_MS
  putRecord(table, orderFailureCodec, name, {
    reason,
    ...(steps && { steps }),
    count,
    at,
    retryAt,
    issuer,
    host,
    setup,
    orderingUntil,
    ...(failure && { earlier: listFailureTimes(failure) }),
  })
  spend(table, 1)
}

export const recordFailure = (
  table: Table,
  { name, issuer, setup, failure }: ManagedName,
  host: string,
  { reason, steps, retryAfterMs }: FailedOrder,
): void => {
  const [at, count] = [table.now(), (failure?.count ?? 0) + 1]
  const record = {
    reason,
    ...(steps && { steps }),
    count,
    at,
    retryAt: at + failurePauseMs(count, retryAfterMs),
    issuer,
    host,
    ...(failure && { earlier: listFailureTimes(failure) }),
  }
  putRecord(
    table,
    orderFailureCodec,
    name,
    retryAfterMs === undefined ? { ...record, setup } : record,
  )
  // The limit may be that of one domain, so the other names slow down but do not stop.
  if (retryAfterMs !== undefined) spend(table, ORDER_BURST)
}

export const recordCertificate = (
  table: Table,
  { name, issuer, issued }: ManagedName,
  pair: IssuedPair,
  secretId: string | undefined,
): void => {
  const issuedAt = Math.max(table.now(), ...issued.map((each) => issueTime(each) + 1))
  const renewAt = chooseRenewalTime({ ...pair, issuedAt: table.now() })
  const certificate = { ...pair, name, issuer, issuedAt, renewAt, secretId }
  updateRecord(table, certificateCodec, `${name}/${stableHash(pair.chain)}`, certificate)
  updateRecord(table, orderFailureCodec, name, undefined)
}
