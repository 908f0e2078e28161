// Applies `planOrders` to the table. It signs local names itself, and hands out what needs an authority.
import type { Table } from '../../cluster/store/table.ts'
import { describeError } from '../../lib/errors.ts'
import { createKeyPem } from '../../lib/jws.ts'
import { CLUSTER_RECORD } from '../../scheduler/ingress/certificate-records.ts'
import {
  readThumbprint,
  readValidity,
  type StoredCertificate,
} from '../../scheduler/ingress/certificates.ts'
import { isExposed, type SecretIdentity } from '../../scheduler/ingress/exposed-keys.ts'
import { issueLocalCertificate } from '../../scheduler/ingress/local-authority.ts'
import { isChangingAccountKey } from '../../scheduler/ingress/retired-keys.ts'
import { getRecord, updateRecord } from '../../scheduler/records/define-record.ts'
import { acmeAccountCodec, certificateCodec } from '../../scheduler/records/kinds.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { rankActingHosts } from '../rank-acting-hosts.ts'
import { HOUR_MS } from './limits.ts'
import { listManagedNames, type ManagedName } from './managed-names.ts'
import {
  type FailedOrder,
  type IssuedPair,
  readBudget,
  recordCertificate,
  recordFailure,
  recordStart,
} from './order-records.ts'
import { type OrderMemory, type ProxyStatus, planOrders } from './plan-orders.ts'
import { chooseRenewalTime, type RenewalWindow, windowPauseMs } from './renewal.ts'
import { endInterruptedOrders, removeExpiredRecords } from './tidy-records.ts'

/** `finish` must be called once. */
export type CertificateOrder = ManagedName & {
  accountKey: string
  finish(result: IssuedPair | FailedOrder): void
}

/** A question to the certificate's authority. `finish` must be called once, also without an answer. */
export type WindowQuery = {
  certificate: StoredCertificate
  finish(window: RenewalWindow | undefined): void
}

/** More than one host asks, since the first may be unable to. */
const QUERYING_HOSTS = 2

/** Returns the function to call after each change or `finish`, and after `waitMs`. `now` is monotonic. */
export const createCertifier = (table: Table, self: string, secret: () => SecretIdentity) => {
  const ordering = new Set<string>()
  const nextQuery = createWindowQueries(table)
  let memory: OrderMemory = new Map()

  const finish = (name: ManagedName, result: IssuedPair | FailedOrder): void => {
    ordering.delete(name.name)
    if ('reason' in result) recordFailure(table, name, self, result)
    else recordCertificate(table, name, result, secret().id)
  }

  return (view: ClusterView, proxies: readonly ProxyStatus[], now: number) => {
    const hosts = rankActingHosts(view)
    const rank = hosts.indexOf(self)
    const orders: CertificateOrder[] = []
    if (rank < 0) return { orders, query: undefined, waitMs: HOUR_MS }
    endInterruptedOrders(table, view.state, (name, host) =>
      host === self ? ordering.has(name) : hosts.includes(host),
    )
    const names = listManagedNames(table, view.state, secret())
    if (rank === 0) removeExpiredRecords(table, names)
    const account = readAccount(table, secret())
    const budgetFullAt = readBudget(table)
    const plan = planOrders(memory, {
      names,
      self,
      hosts,
      account,
      proxies,
      budgetFullAt,
      now,
      clock: table.now(),
    })
    memory = plan.memory
    if (plan.createsAccount)
      updateRecord(table, acmeAccountCodec, CLUSTER_RECORD, {
        key: createKeyPem(),
        secretId: secret().id,
      })
    for (const name of plan.orders.filter((each) => !ordering.has(each.name))) {
      if (name.method === 'local') finish(name, signLocally(table, name.name, secret()))
      else if (account) {
        ordering.add(name.name)
        recordStart(table, name, self)
        orders.push({ ...name, accountKey: account.key, finish: (result) => finish(name, result) })
      }
    }
    const { query, waitMs } = nextQuery(rank < QUERYING_HOSTS ? names : [], now)
    return { orders, query, waitMs: Math.min(plan.waitMs, waitMs, HOUR_MS) }
  }
}

const readAccount = (table: Table, secret: SecretIdentity) => {
  const [account, thumbprint] = [
    getRecord(table, acmeAccountCodec, CLUSTER_RECORD),
    readThumbprint(table),
  ]
  if (!account || !thumbprint) return undefined
  return {
    key: account.key,
    thumbprint,
    isUsable: !isExposed(account, secret) && !isChangingAccountKey(table),
  }
}

const signLocally = (
  table: Table,
  name: string,
  secret: SecretIdentity,
): IssuedPair | FailedOrder => {
  try {
    const pair = issueLocalCertificate(table, name, secret)
    return { ...pair, ...readValidity(pair) }
  } catch (error) {
    return { reason: `the local authority could not sign: ${describeError(error)}` }
  }
}

/** One at a time. Only a changed time of renewal is written. */
const createWindowQueries = (table: Table) => {
  let dueAt = new Map<string, number>()
  let isBusy = false
  return (names: readonly ManagedName[], now: number): { query?: WindowQuery; waitMs: number } => {
    if (isBusy) return { waitMs: HOUR_MS }
    const certificates = names.flatMap(({ method, current }) =>
      method !== 'local' && current && current.renewAt > table.now() ? current : [],
    )
    dueAt = new Map(certificates.map(({ id }) => [id, dueAt.get(id) ?? now]))
    const certificate = certificates.find(({ id }) => (dueAt.get(id) ?? now) <= now)
    if (!certificate) return { waitMs: Math.min(...dueAt.values()) - now }
    const finish: WindowQuery['finish'] = (window) => {
      isBusy = false
      dueAt.set(certificate.id, now + windowPauseMs(window))
      const stored = getRecord(table, certificateCodec, certificate.id)
      if (!window || !stored) return
      const renewAt = chooseRenewalTime(stored, window)
      updateRecord(table, certificateCodec, certificate.id, { ...stored, renewAt }, 'amend')
    }
    isBusy = true
    return { query: { certificate, finish }, waitMs: HOUR_MS }
  }
}
