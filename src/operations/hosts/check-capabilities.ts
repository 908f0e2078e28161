import type { HostClient } from '../../connect/api/host-client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { NETWORKS_CAPABILITY, requiredCapabilities } from '../../spec/service/capabilities.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import { describeCapability } from '../../spec/versions/capabilities.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import { describeUpdates } from './refuse-older-hosts.ts'

type Specs = Readonly<Record<string, ServiceSpec>>

type MissingCapability = { service: string; capability: string; host: HostView }

type Cluster = Pick<PlacementView, 'hosts' | 'replicas'>

/** Throws CommandError `conflict` if a host is too old for one of the services. */
export const checkCapabilities = (cluster: Cluster, project: string, specs: Specs): void => {
  // A project that has its networks keeps them when an old host joins, and stays off that host.
  const missing = findMissingCapabilities(cluster, project, specs).filter(
    ({ service, host }) => !specs[service]?.networking || hasCapability(host, NETWORKS_CAPABILITY),
  )
  if (missing.length === 0) return
  const lines = missing.map(
    ({ service, capability, host }) =>
      `${service} uses ${describeCapability(capability)}, but the Serfnode on ${host.name} is too old for that`,
  )
  const hint = describeUpdates([...new Set(missing.map(({ host }) => host))])
  throw new CommandError('conflict', lines.join('\n'), { hint })
}

/** A host that is gone matters only for a replica that it would resume when it returns. */
export const findMissingCapabilities = (
  { hosts, replicas }: Cluster,
  project: string,
  specs: Specs,
): MissingCapability[] =>
  Object.entries(specs).flatMap(([service, spec]) => {
    const hasReplica = ({ id }: HostView): boolean =>
      replicas.some(
        (replica) =>
          replica.project === project && replica.service === service && replica.host === id,
      )
    return hosts
      .filter((host) => host.state !== 'gone' || hasReplica(host))
      .flatMap((host) =>
        requiredCapabilities(spec)
          .filter((capability) => !hasCapability(host, capability))
          .map((capability) => ({ service, capability, host })),
      )
  })

/** Like `findMissingCapabilities`, for a whole project. */
export const findHostsWithout = (
  capability: string,
  { hosts, replicas }: Cluster,
  project: string,
): HostView[] =>
  hosts.filter(
    (host) =>
      !hasCapability(host, capability) &&
      (host.state !== 'gone' ||
        replicas.some((replica) => replica.project === project && replica.host === host.id)),
  )

/**
 * Whether to send a setting of a whole project: an older node refuses even an empty one. Throws
 * CommandError `conflict` if the project uses it, and a host would ignore it.
 */
export const checkProjectSupport = (
  { capability, isUsed }: { capability: string; isUsed: boolean },
  cluster: Cluster & Pick<PlacementView, 'self'>,
  project: string,
): boolean => {
  const outdated = findHostsWithout(capability, cluster, project)
  if (!isUsed || outdated.length === 0) return outdated.every(({ id }) => id !== cluster.self)
  const names = outdated.map(({ name }) => name).join(', ')
  const message = `${project} uses ${describeCapability(capability)}, but the Serfnode on ${names} is too old for that`
  throw new CommandError('conflict', message, { hint: describeUpdates(outdated) })
}

/** Throws CommandError `conflict` if this host's node lacks the capability, which `feature` names. */
export const requireOwnCapability = async (
  client: HostClient,
  capability: string,
  feature: string,
): Promise<HostClient> => {
  const { self, hosts } = await client.hosts()
  const own = hosts.filter((host) => host.id === self && !hasCapability(host, capability))
  if (own.length === 0) return client
  throw new CommandError('conflict', `the Serfnode on this host is too old for ${feature}`, {
    hint: describeUpdates(own),
  })
}

export const hasCapability = ({ capabilities = [] }: HostView, capability: string): boolean =>
  capabilities.includes(capability)
