import type { Table } from '../../cluster/store/table.ts'
import { readRoutes } from '../../scheduler/ingress/routes.ts'
import { updateRecord } from '../../scheduler/records/define-record.ts'
import { orderFailureCodec } from '../../scheduler/records/kinds.ts'
import type { ClusterState } from '../../scheduler/state.ts'
import { earliestRetryAt } from './limits.ts'
import { listManagedNames } from './managed-names.ts'

/**
 * An `up` asks the hosts to repeat the failed orders of its services, as soon as the limits allow.
 * It only amends a failure, so an order that another host has begun meanwhile wins.
 */
export const requestOrders = (
  table: Table,
  state: ClusterState,
  { project, services }: { project: string; services: readonly string[] },
): void => {
  const names = readRoutes(table, state)
    .filter((route) => route.project === project && services.includes(route.service))
    .flatMap(({ name, redirect_from = [] }) => [name, ...redirect_from])
  for (const { name, failure, setup } of listManagedNames(table, state)) {
    if (!failure || failure.orderingUntil !== undefined || !names.includes(name)) continue
    const hasNewSetup = (failure.setup ?? setup) !== setup
    const allowedAt = hasNewSetup ? table.now() : earliestRetryAt(failure, table.now())
    const requestedFor = Math.min(allowedAt, failure.requestedFor ?? allowedAt)
    updateRecord(table, orderFailureCodec, name, { ...failure, requestedFor }, 'amend')
  }
}
