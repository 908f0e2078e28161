import { toReplicaInfos } from '../../cluster/catalog/replicas/replica-info.ts'
import { createApiCallers } from '../host/projects/api-callers.ts'
import { type ChildDependenciesOptions, createChildDependencies } from './child-dependencies.ts'
import { type NodeReplicasOptions, openNodeReplicas } from './node-replicas.ts'
import { createServiceNames, type ServiceNamesOptions } from './service-names.ts'

type ComposeCatalogOptions = NodeReplicasOptions &
  Omit<ServiceNamesOptions, 'replicas'> &
  Omit<ChildDependenciesOptions, 'replicas' | 'names' | 'serviceNames'>

/** What a node knows of the cluster's Compose services, and what it derives from that. */
export const openComposeCatalog = async (options: ComposeCatalogOptions) => {
  const { settings, catalog, proxy, signal, onProblem } = options
  const replicas = await openNodeReplicas(options)
  const serviceNames = createServiceNames({ settings, catalog, proxy, signal, replicas })
  const { names } = proxy
  return {
    replicas,
    serviceNames,
    dependencies: createChildDependencies({
      settings,
      catalog,
      onProblem,
      signal,
      replicas,
      serviceNames,
      names,
    }),
    apiCallers: createApiCallers(),
    listReplicas: () => toReplicaInfos(replicas.snapshot()).replicas,
    dnsRecords: () => ({ listing: replicas.snapshot(), addresses: serviceNames.addresses() }),
  }
}
