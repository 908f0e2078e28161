// Up to 1.0.0. The settings of a container on the legacy network.

import type { ContainerCreate, HostConfig } from '../../../drivers/docker/container-types.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { REPLICA_NETWORK } from '../../replicas/replica-network.ts'

const isOnLegacyNetwork = ({ networking, host }: ServiceSpec): boolean =>
  !networking && host.NetworkMode === undefined

/** The search domains turn `db` into `db.PROJECT.serf`, which the node at `dns` resolves. */
export const legacyHostConfig = (project: string, spec: ServiceSpec, dns: string): HostConfig => {
  if (!isOnLegacyNetwork(spec)) return {}
  const { DnsSearch, DnsOptions } = spec.host
  return {
    NetworkMode: REPLICA_NETWORK,
    Dns: [dns],
    DnsSearch: [`${project}.serf`, 'serf', ...(DnsSearch ?? [])],
    // With ndots:0, musl (Alpine) does not apply the search domains to a name without a dot.
    DnsOptions: DnsOptions?.some((option) => option.startsWith('ndots:'))
      ? DnsOptions
      : ['ndots:1', ...(DnsOptions ?? [])],
  }
}

/** The proxy carries no UDP, so the name of such a service leads to its local container. */
export const legacyUdpAlias = (project: string, service: string, spec: ServiceSpec) =>
  isOnLegacyNetwork(spec) &&
  spec.has_udp && { NetworkingConfig: legacyAliases(REPLICA_NETWORK, project, [service]) }

/** Makes these names of a project resolve to the container itself, on its own host. */
export const legacyAliases = (
  network: string,
  project: string,
  names: readonly string[],
): NonNullable<ContainerCreate['NetworkingConfig']> => ({
  EndpointsConfig: { [network]: { Aliases: names.map((name) => `${name}.${project}.serf`) } },
})
