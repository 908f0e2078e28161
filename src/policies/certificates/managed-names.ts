import type { Table } from '../../cluster/store/table.ts'
import { stableHash } from '../../lib/hash.ts'
import { readAcmeDns } from '../../scheduler/ingress/acme-dns.ts'
import {
  type HttpsName,
  isIssuedBy,
  LOCAL_ISSUER,
  listHttpsNames,
  type StoredCertificate,
} from '../../scheduler/ingress/certificates.ts'
import { isExposed, type SecretIdentity } from '../../scheduler/ingress/exposed-keys.ts'
import { readLocalRoot } from '../../scheduler/ingress/local-authority.ts'
import { readRoutes } from '../../scheduler/ingress/routes.ts'
import { readIngressSettings } from '../../scheduler/ingress/settings.ts'
import { acmeDnsCodec } from '../../scheduler/records/kinds.ts'
import type { ClusterState } from '../../scheduler/state.ts'
import type { OrderMethod } from './limits.ts'

/** A routed name whose certificates the cluster gets by itself. */
export type ManagedName = Omit<HttpsName, 'route'> & {
  method: OrderMethod
  dns: ReturnType<typeof readAcmeDns>
  /** Without one, an order is due at once. */
  current: StoredCertificate | undefined
  /** A digest of the settings that a user may correct after a failure. */
  setup: string
}

/** Without `secret`, no certificate counts as exposed. */
export const listManagedNames = (
  table: Table,
  state: ClusterState,
  secret?: SecretIdentity,
): ManagedName[] => {
  const [{ acmeCa, acmeEmail }, root] = [readIngressSettings(table), readLocalRoot(table)]
  const settings = stableHash([acmeCa, acmeEmail])
  return listHttpsNames(table, readRoutes(table, state), table.now()).flatMap(
    ({ route, ...name }) => {
      const dns = readAcmeDns(table, route.project)
      // A host of the later version orders for what this one does not understand.
      if (route.certificate || route.unknown || (dns && acmeDnsCodec.findUnknown(dns))) return []
      const setup = dns ? stableHash([settings, dns]) : settings
      const method = name.issuer === LOCAL_ISSUER ? 'local' : dns ? 'dns-01' : 'http-01'
      const current = name.issued.find(
        (each) => isIssuedBy(each, name.issuer, root) && !(secret && isExposed(each, secret)),
      )
      return { ...name, method, dns, setup, current }
    },
  )
}
