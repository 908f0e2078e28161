// What remains to be done about the keys of ingress after the cluster's secret was replaced. It
// follows from the records alone, so any host can go on at any point. The policy for certificates
// orders the new ones. See docs/internals/secret-replacement.md.
import type { Table } from '../../cluster/store/table.ts'
import { CLUSTER_RECORD } from '../../scheduler/ingress/certificate-records.ts'
import {
  type HttpsName,
  listCertificates,
  listHttpsNames,
  readThumbprint,
  type StoredCertificate,
} from '../../scheduler/ingress/certificates.ts'
import { isExposed, type SecretIdentity } from '../../scheduler/ingress/exposed-keys.ts'
import { listLocalAuthorities } from '../../scheduler/ingress/local-authority.ts'
import type { HostProxy } from '../../scheduler/ingress/proxies.ts'
import { listRetiredKeys } from '../../scheduler/ingress/retired-keys.ts'
import { getRecord } from '../../scheduler/records/define-record.ts'
import { acmeAccountCodec } from '../../scheduler/records/kinds.ts'
import type { Route } from '../../spec/ingress/routes.ts'

export type ReplacementInput = {
  routes: readonly Route[]
  proxies: readonly HostProxy[]
  secret: SecretIdentity
}

/** `awaits` is what must happen before it is revoked. */
export type ExposedCertificate = StoredCertificate & {
  routed: HttpsName | undefined
  awaits: 'successor' | 'proxies' | undefined
}

export type KeyReplacementPlan = ReturnType<typeof planKeyReplacement>

export const planKeyReplacement = (
  table: Pick<Table, 'get' | 'records' | 'now'>,
  { routes, proxies, secret }: ReplacementInput,
) => {
  const names = new Map(listHttpsNames(table, routes, table.now()).map((each) => [each.name, each]))
  const account = getRecord(table, acmeAccountCodec, CLUSTER_RECORD)
  const lagging = proxies.filter(isLagging)
  const judge = (certificate: StoredCertificate): ExposedCertificate => {
    const routed = names.get(certificate.name)
    if (routed && servesExposed(routed, secret))
      return { ...certificate, routed, awaits: 'successor' }
    return { ...certificate, routed, awaits: routed && lagging.length > 0 ? 'proxies' : undefined }
  }
  return {
    exposedAccount: account && isExposed(account, secret) ? account : undefined,
    hasExposedAuthority: listLocalAuthorities(table).some((each) => isExposed(each, secret)),
    retiredKeys: listRetiredKeys(table),
    certificates: listCertificates(table)
      .filter((each) => isExposed(each, secret))
      .map(judge),
    lagging,
    /** Whoever has a former account key still gets certificates through these. */
    withOldThumbprint: lagging.filter(
      ({ thumbprint }) => thumbprint !== undefined && thumbprint !== readThumbprint(table),
    ),
  }
}

/** A host that was shut out stays unreachable, so nothing waits for such a one. */
const isLagging = ({ state }: HostProxy): boolean => state !== 'current' && state !== 'unreachable'

const servesExposed = ({ route, issued: [served] }: HttpsName, secret: SecretIdentity): boolean =>
  !route.certificate && served !== undefined && isExposed(served, secret)
