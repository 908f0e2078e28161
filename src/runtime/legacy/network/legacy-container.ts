// The network settings of a container with a legacy spec.
import type { ContainerCreate, HostConfig } from '../../../drivers/docker/container-types.ts'

/** The search domains turn `db` into `db.PROJECT.serf`, which the node at `dns` resolves. */
export const legacyDnsSettings = (project: string, host: HostConfig, dns: string): HostConfig => ({
  Dns: [dns],
  DnsSearch: [`${project}.serf`, 'serf', ...(host.DnsSearch ?? [])],
  // With ndots:0, musl (Alpine) does not apply the search domains to a name without a dot.
  DnsOptions: host.DnsOptions?.some((option) => option.startsWith('ndots:'))
    ? host.DnsOptions
    : ['ndots:1', ...(host.DnsOptions ?? [])],
})

/** Makes these names of a project resolve to the container itself, on its own host. */
export const legacyAliases = (
  network: string,
  project: string,
  names: readonly string[],
): NonNullable<ContainerCreate['NetworkingConfig']> => ({
  EndpointsConfig: { [network]: { Aliases: names.map((name) => `${name}.${project}.serf`) } },
})
