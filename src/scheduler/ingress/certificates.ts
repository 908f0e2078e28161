// Which certificate each routed name is served with, and what state that is in.

import { X509Certificate } from 'node:crypto'
import type { Table } from '../../cluster/store/table.ts'
import { groupBy } from '../../lib/group-by.ts'
import { toThumbprint } from '../../lib/jws.ts'
import { isLocalName, type KeyPair, type Route } from '../../spec/ingress/routes.ts'
import { getRecord, readRecords } from '../records/define-record.ts'
import { acmeAccountCodec, certificateCodec, orderFailureCodec } from '../records/kinds.ts'
import { type Certificate, CLUSTER_RECORD, type OrderFailure } from './certificate-records.ts'
import { isFromRoot, readLocalRoot } from './local-authority.ts'
import { readIngressSettings } from './settings.ts'

export const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory'
export const LOCAL_ISSUER = 'local'

type Records = Pick<Table, 'get' | 'records'>
type Validity = Pick<Certificate, 'notBefore' | 'notAfter'>

/** `id` is the name of its record. */
export type StoredCertificate = Certificate & { id: string }

/** It has no key. `pending` and `failed` mean that there is no certificate yet. */
export type CertificateStatus = {
  source: 'own' | 'local' | 'acme'
  state: 'pending' | 'failed' | 'valid' | 'expiring' | 'expired'
  notAfter: number | undefined
  renewAt: number | undefined
  failure: FailureStatus | undefined
}

type FailureStatus = Pick<OrderFailure, 'reason' | 'steps' | 'count' | 'at' | 'retryAt'> & {
  retry?: 'running' | 'waiting'
}

/** By name. An expired one is served while there is no other: a browser then says what is wrong. */
export const chooseCertificates = (
  table: Records,
  routes: readonly Route[],
  nowMs: number,
): Map<string, KeyPair> =>
  new Map(
    listHttpsNames(table, routes, nowMs).flatMap(({ name, route, issued }) => {
      const pair = route.certificate ?? issued[0]
      return pair ? [[name, { chain: pair.chain, key: pair.key }]] : []
    }),
  )

/** By name. */
export const describeCertificates = (
  table: Records,
  routes: readonly Route[],
  nowMs: number,
): Map<string, CertificateStatus> =>
  new Map(listHttpsNames(table, routes, nowMs).map((each) => [each.name, toStatus(each, nowMs)]))

export type HttpsName<R extends Route = Route> = {
  name: string
  /** Of the name's routes, the first with a certificate of the user's own, or else the first. */
  route: R
  /** The issuer of its next certificate: the URL of an ACME directory, or `local`. */
  issuer: string
  /** The best is first. */
  issued: StoredCertificate[]
  /** At that issuer. */
  failure: OrderFailure | undefined
}

export const listHttpsNames = <R extends Route>(
  table: Records,
  routes: readonly R[],
  nowMs: number,
): HttpsName<R>[] => {
  const [{ acmeDirectory }, root] = [readIngressSettings(table), readLocalRoot(table)]
  const stored = groupBy(listCertificates(table), ({ name }) => name)
  return [...routesByName(routes)].map(([name, route]) => {
    const issuer = acmeDirectory ?? (isLocalName(name) ? LOCAL_ISSUER : LETS_ENCRYPT)
    const merit = (each: Certificate): number =>
      2 * Number(each.notAfter > nowMs) + Number(isIssuedBy(each, issuer, root))
    const issued = (stored.get(name) ?? []).sort(
      (a, b) => merit(b) - merit(a) || issueTime(b) - issueTime(a) || (a.id < b.id ? -1 : 1),
    )
    const failure = getRecord(table, orderFailureCodec, name)
    return {
      name,
      route,
      issuer,
      issued,
      failure: failure?.issuer === issuer ? failure : undefined,
    }
  })
}

const routesByName = <R extends Route>(routes: readonly R[]): Map<string, R> => {
  const chosen = new Map<string, R>()
  for (const route of routes.filter(({ scheme }) => scheme === 'https')) {
    for (const name of [route.name, ...(route.redirect_from ?? [])]) {
      const earlier = chosen.get(name)
      if (!earlier || (route.certificate && !earlier.certificate)) chosen.set(name, route)
    }
  }
  return chosen
}

export const isIssuedBy = (
  certificate: Certificate,
  issuer: string,
  localRoot: string | undefined,
): boolean =>
  certificate.issuer === issuer && (issuer !== LOCAL_ISSUER || isFromRoot(certificate, localRoot))

export const issueTime = ({
  issuedAt,
  notBefore,
}: Pick<Certificate, 'issuedAt' | 'notBefore'>): number => issuedAt ?? notBefore

export const listCertificates = (table: Pick<Table, 'records'>): StoredCertificate[] =>
  [...readRecords(table.records(), certificateCodec)].map(([id, each]) => ({ ...each, id }))

const toStatus = (
  { route, issuer, issued: [served], failure }: HttpsName,
  nowMs: number,
): CertificateStatus => {
  const own = route.certificate
  const validity = own ? parseOnce(own, readValidity) : served
  const failed = !own && failure?.count ? failure : undefined
  return {
    source: own ? 'own' : (served?.issuer ?? issuer) === LOCAL_ISSUER ? 'local' : 'acme',
    state: validity ? judgeValidity(validity, nowMs) : own || failed ? 'failed' : 'pending',
    notAfter: validity?.notAfter,
    renewAt: own ? undefined : served?.renewAt,
    failure: failed && toFailureStatus(failed, nowMs),
  }
}

const toFailureStatus = (failure: OrderFailure, nowMs: number): FailureStatus => {
  const { reason, steps, count, at, retryAt, requestedFor, orderingUntil } = failure
  const status = { reason, ...(steps && { steps }), count, at, retryAt: requestedFor ?? retryAt }
  if (orderingUntil !== undefined) return { ...status, retry: 'running' }
  if (requestedFor === undefined) return status
  return { ...status, retry: requestedFor <= nowMs ? 'running' : 'waiting' }
}

const MAX_WARNING_MS = 21 * 86_400_000

/** A renewal is due with a sixth of the lifetime left at the latest, so an eighth is overdue. */
const judgeValidity = ({ notBefore, notAfter }: Validity, nowMs: number) => {
  if (nowMs >= notAfter) return 'expired'
  return notAfter - nowMs < Math.min(MAX_WARNING_MS, (notAfter - notBefore) / 8)
    ? 'expiring'
    : 'valid'
}

export const readValidity = ({ chain }: Pick<KeyPair, 'chain'>): Validity => {
  const { validFrom, validTo } = new X509Certificate(chain)
  return { notBefore: Date.parse(validFrom), notAfter: Date.parse(validTo) }
}

/** Undefined without an account, or if its key is damaged. */
export const readThumbprint = (table: Pick<Table, 'get'>): string | undefined => {
  const account = getRecord(table, acmeAccountCodec, CLUSTER_RECORD)
  return account && parseOnce(account, ({ key }) => toThumbprint(key))
}

const parsed = new WeakMap<object, unknown>()

/** PEM is too slow to parse in each pass. Undefined if it is damaged. */
const parseOnce = <Source extends object, T>(
  source: Source,
  parse: (source: Source) => T,
): T | undefined => {
  try {
    if (!parsed.has(source)) parsed.set(source, parse(source))
  } catch {
    parsed.set(source, undefined)
  }
  return parsed.get(source) as T | undefined
}
