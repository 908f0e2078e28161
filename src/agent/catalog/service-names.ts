// Gives a node's children the names of Compose services. A name is published only once the proxy
// serves it.
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { ReplicaSource } from '../../cluster/catalog/replicas/replica-catalog.ts'
import { runOnEachChange, runTogether } from '../../lib/async.ts'
import { createNotifier } from '../../lib/feed.ts'
import { writeDnsmasqHosts } from '../../network/dns/write-dnsmasq-hosts.ts'
import {
  renderServiceHosts,
  resolveServiceEndpoints,
  type ServiceEndpoint,
  toVirtualAddresses,
} from '../../network/endpoints/service-endpoints.ts'
import type { AddressesByKey } from '../../network/topology/assign-addresses.ts'
import { listDependencies } from '../../runtime/children/dependencies.ts'
import type { Settings } from '../../spec/types.ts'
import type { NodeProxy } from '../network/proxy.ts'
import { DNS_DIR } from '../node/paths.ts'

export type ServiceNamesOptions = {
  settings: Pick<Settings, 'children' | 'handlers' | 'host' | 'dns'>
  catalog: Catalog
  replicas: ReplicaSource
  proxy: Pick<NodeProxy, 'canRouteServices' | 'routeServices' | 'serviceEndpoints' | 'names'>
  signal: AbortSignal
}

export const createServiceNames = (options: ServiceNamesOptions) => {
  const { settings, catalog, replicas, proxy, signal } = options
  const { notify, changes } = createNotifier()
  const localHostChanges = createNotifier()
  const dependencies = listDependencies(settings.children)
  const isEnabled = proxy.canRouteServices && !settings.host
  let planned: readonly ServiceEndpoint[] = []
  let published: readonly ServiceEndpoint[] | undefined
  let addresses: AddressesByKey = {}
  let writtenHosts: string | undefined
  let hasLocalHost = false

  const plan = (): void => {
    const listing = replicas.snapshot()
    if (listing.services.length + planned.length === 0) return
    const live = catalog.snapshot().members.filter(({ status }) => status === 'alive')
    const roles = new Set(live.map(({ role }) => role.toLowerCase()))
    const known = toVirtualAddresses(planned)
    planned = resolveServiceEndpoints(listing, { dependencies, roles, hasLocalHost, known })
    proxy.routeServices(planned)
  }

  const publish = async (dnsOpened: Promise<unknown>): Promise<void> => {
    const endpoints = proxy.serviceEndpoints()
    if (endpoints === published || (endpoints.length === 0 && !published)) return
    const hosts = renderServiceHosts(endpoints)
    if (settings.dns && hosts !== writtenHosts) {
      await dnsOpened
      await writeDnsmasqHosts(DNS_DIR, 'replicas', hosts)
      writtenHosts = hosts
    }
    published = endpoints
    addresses = toVirtualAddresses(endpoints)
    notify()
  }

  // At once, so that a restarted agent does not take the routes from the running proxy.
  if (isEnabled) plan()
  return {
    /** By the id of a service or replica: the address at which children reach it. */
    addresses: (): AddressesByKey => addresses,
    /** Whether children can already use every name that they will get. */
    isSettled: (): boolean => planned.every(({ key }) => Object.hasOwn(addresses, key)),
    changes,
    setLocalHost: (isPresent: boolean): void => {
      hasLocalHost = isPresent
      localHostChanges.notify()
    },
    components: (dnsOpened: Promise<unknown>) =>
      isEnabled && {
        'service names': () =>
          runTogether(signal, [
            ...[replicas, catalog, localHostChanges].map(
              (source) => (until: AbortSignal) => runOnEachChange(source.changes(until), plan),
            ),
            (until) => runOnEachChange(proxy.names.changes(until), () => publish(dnsOpened)),
          ]),
      },
  }
}

export type ServiceNames = ReturnType<typeof createServiceNames>
