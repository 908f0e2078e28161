// Up to 1.1.0, for running hosts. The keys that came with 1.1.0 and 1.9.4 are not refused beside
// every older host, as later keys are, because those versions have deployed them there.
import { CommandError } from '../../../lib/command-error.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { isOlderThan } from '../../../spec/versions/is-older-than.ts'
import type { KeyVersion } from '../../../spec/versions/versioned-keys.ts'
import type { HostView, PlacementView, ReplicaView } from '../../../views/placement-view.ts'
import { describeUpdates } from '../../hosts/refuse-older-hosts.ts'
import type { ClusterRequest } from '../../up/observe/request.ts'
import { refusal, type UpVerdict, warning } from '../../up/plan/verdict.ts'

/** Without `service`, it is a key of the whole project. */
export type KeyUse = {
  key: string
  since: KeyVersion
  project: string
  service?: { name: string; spec: ServiceSpec }
}

export const isExcused = (
  host: HostView,
  { since, project, service }: Omit<KeyUse, 'key'>,
  replicas: readonly ReplicaView[],
): boolean => {
  if (since !== '1.1.0' && since !== '1.9.4') return false
  // A project that has its networks keeps them when a host of 1.0.0 joins, and stays off that host.
  if (service?.spec.networking && isOlderThan(host, '1.1.0')) return true
  // A host that is gone matters only for a replica that it would resume when it returns.
  const wouldResume = (replica: ReplicaView): boolean =>
    replica.host === host.id &&
    replica.project === project &&
    (!service || replica.service === service.name)
  return host.state === 'gone' && !replicas.some(wouldResume)
}

/** The hosts that keep a project from using what came with `since`. */
export const findOldHosts = (
  { hosts, replicas }: Pick<PlacementView, 'hosts' | 'replicas'>,
  project: string,
  since: '1.1.0' | '1.9.4',
): HostView[] =>
  hosts.filter((host) => isOlderThan(host, since) && !isExcused(host, { since, project }, replicas))

/** Routes need only the node that stores them. Other old hosts run no proxy. */
export const checkOldProxies = ({
  project,
  settings,
  routes,
  cluster,
}: ClusterRequest): UpVerdict[] => {
  const hasRoute = [...routes.values()].some(({ length }) => length > 0)
  const old = findOldHosts(cluster, project.name, '1.9.4')
  const own = old.find(({ id }) => id === cluster.self)
  if (own && (hasRoute || settings.ingress?.acme_dns)) {
    const message = `${project.name} uses x-serfnode.${hasRoute ? 'ingress' : 'acme_dns'}, but the Serfnode on ${own.name} is too old for that`
    return [refusal(new CommandError('conflict', message, { hint: describeUpdates([own]) }))]
  }
  if (!hasRoute || old.length === 0) return []
  const names = old.map(({ name }) => name).join(', ')
  const text = `the Serfnode on ${names} is too old to run the proxy of ingress`
  return [warning(text, describeUpdates(old))]
}
