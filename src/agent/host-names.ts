import { inTurn } from '../lib/in-turn.ts'
import { addressesFor, type HostNet } from '../replicas/addresses.ts'
import { roleKey, roleNames, roleWays } from '../replicas/role-ways.ts'
import { type Elsewhere, serviceKey, serviceNames, serviceWays } from '../replicas/service-ways.ts'
import type { Projects } from '../replicas/share.ts'
import type { Sight } from '../replicas/sight.ts'
import type { Store } from '../replicas/store.ts'
import { replaceNames } from '../surfaces/dns/replace-names.ts'
import type { NodeForward } from './node-forward.ts'
import { DNS_DIR } from './paths.ts'

export type HostNamesOptions = {
  net: HostNet
  store: Store
  forward: Pick<NodeForward, 'names' | 'serveServices'>
  onError(error: unknown): void
}

/** The names that replicas on this host use: an address for each service and role, and where it leads. */
export const createHostNames = ({ net, store, forward, onError }: HostNamesOptions) => {
  const takeTurn = inTurn()
  let written = ''

  const addressesOf = (keys: readonly string[]) => {
    const known = store.current().addresses
    const addresses = addressesFor(keys, known, net)
    if (keys.some((key) => known[key] !== addresses[key]))
      store.change({ addresses }).catch(onError)
    return addresses
  }

  /** Those of services are read by other nodes, too. */
  const write = async (ofServices: string, ofRoles: string): Promise<void> => {
    if (ofServices + ofRoles === written) return
    await replaceNames(DNS_DIR, 'names', ofServices, 'services')
    await replaceNames(DNS_DIR, 'roles', ofRoles, 'services')
    written = ofServices + ofRoles
  }

  return {
    addressOf: (project: string, service: string): string =>
      store.current().addresses[serviceKey(project, service)] ?? '',
    /** The forwarder first, then the names, since a program may use a name at once. */
    lead: (
      projects: Projects,
      sight: Sight | undefined,
      elsewhere: ReadonlyMap<string, Elsewhere[]>,
    ): void => {
      const { ways: roles = new Map() } = forward.names.snapshot()
      const keys = Object.entries(projects).flatMap(([project, { services }]) =>
        Object.keys(services).map((service) => serviceKey(project, service)),
      )
      const addresses = addressesOf([...keys, ...[...roles.keys()].map(roleKey)])
      if (sight) {
        const ways = serviceWays(projects, addresses, { sight, gateway: net.gateway, elsewhere })
        forward.serveServices({ address: net.node, ways: [...ways, ...roleWays(roles, addresses)] })
      }
      takeTurn(() => write(serviceNames(projects, addresses), roleNames(roles, addresses))).catch(
        onError,
      )
    },
  }
}
