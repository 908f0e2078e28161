// Ends the orders of hosts that are gone, and removes records that have expired. A failure is only
// amended, so that what the ordering host writes meanwhile wins.
import type { Table } from '../../cluster/store/table.ts'
import { CLUSTER_RECORD, type OrderFailure } from '../../scheduler/ingress/certificate-records.ts'
import { LOCAL_ISSUER, listCertificates } from '../../scheduler/ingress/certificates.ts'
import { failureEnd } from '../../scheduler/ingress/kept-certificates.ts'
import { readRecords, updateRecord } from '../../scheduler/records/define-record.ts'
import {
  acmeAccountCodec,
  certificateCodec,
  orderBudgetCodec,
  orderFailureCodec,
} from '../../scheduler/records/kinds.ts'
import { type ClusterState, hostName } from '../../scheduler/state.ts'
import type { ManagedName } from './managed-names.ts'
import { readBudget } from './order-records.ts'

/** It counts as a failure, since the authority may have counted it. */
export const endInterruptedOrders = (
  table: Table,
  state: ClusterState,
  isAttended: (name: string, host: string) => boolean,
): void => {
  for (const [name, { orderingUntil, steps: _, ...failure }] of readRecords(
    table.records(),
    orderFailureCodec,
  )) {
    if (orderingUntil === undefined) continue
    if (orderingUntil > table.now() && isAttended(name, failure.host)) continue
    const reason = `the order on ${hostName(state, failure.host)} was interrupted`
    updateRecord(
      table,
      orderFailureCodec,
      name,
      { ...failure, reason, count: failure.count + 1 },
      'amend',
    )
  }
}

/** The certificate that a name is served with stays, so a wrong clock cannot take a site down. */
export const removeExpiredRecords = (table: Table, names: readonly ManagedName[]): void => {
  const [clock, byName] = [table.now(), new Map(names.map((each) => [each.name, each]))]
  const certificates = listCertificates(table)
  for (const { id, name, notAfter } of certificates)
    if (notAfter <= clock && byName.get(name)?.issued[0]?.id !== id)
      updateRecord(table, certificateCodec, id, undefined)
  const failures = readRecords(table.records(), orderFailureCodec)
  for (const [name, failure] of failures)
    if (isOver(failure, byName.get(name), clock))
      updateRecord(table, orderFailureCodec, name, undefined, 'amend')
  const users = [...names, ...certificates, ...failures.values()]
  if (users.some(({ issuer }) => issuer !== LOCAL_ISSUER) || readBudget(table) > clock) return
  updateRecord(table, acmeAccountCodec, CLUSTER_RECORD, undefined)
  updateRecord(table, orderBudgetCodec, CLUSTER_RECORD, undefined)
}

const isOver = (failure: OrderFailure, name: ManagedName | undefined, clock: number): boolean => {
  if (failure.orderingUntil !== undefined) return false
  // The other side of a partition may have succeeded.
  if (name?.failure) return (name.current?.renewAt ?? 0) > Math.max(failure.at, clock)
  return clock >= failureEnd(failure)
}
