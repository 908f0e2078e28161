// Gives each route its port, and asks the node whether the routes fit with the rest of the cluster.
import { CommandError } from '../../../lib/command-error.ts'
import type { LoadedProject } from '../../../spec/compose/load/open-project.ts'
import { listPortCandidates } from '../../../spec/compose/route-ports.ts'
import {
  describeIngressPort,
  findPublishedPort,
  findRoutingObstacle,
} from '../../../spec/ingress/check-routes.ts'
import type { IngressRequest, RouteProblem } from '../../../spec/ingress/ingress-request.ts'
import { planRoutes } from '../../../spec/ingress/plan-routes.ts'
import { parseIngressSettings } from '../../../spec/ingress/settings.ts'
import { INGRESS_PROJECT } from '../../../spec/ingress/system-project.ts'
import { INGRESS_CAPABILITY, RESOLVERS_CAPABILITY } from '../../../spec/service/capabilities.ts'
import { PENDING_PORT } from '../../../views/route-settings.ts'
import { checkProjectSupport, findHostsWithout } from '../../hosts/check-capabilities.ts'
import { describeUpdates } from '../../hosts/refuse-older-hosts.ts'
import type { ClusterConnection } from '../../images/cluster-images.ts'
import type { Specs } from '../adjust-specs.ts'
import { throwIfAny } from '../checks.ts'
import { PENDING_IMAGE_ID } from '../observe/image-recorder.ts'
import type { UpOptions } from '../options.ts'
import { findOrphans } from '../orphans.ts'
import type { WantedPort } from '../ports/port-owners.ts'
import { withVariableNames } from '../variables/missing-variables.ts'
import { findDnsSources } from '../variables/variable-sources.ts'
import { findBrokenRoutes } from './check-listening.ts'
import { type DeclaredRoutes, throwRouteProblems } from './read-routes.ts'

type ResolvedIngress = {
  /** Absent for an older node, which refuses even an empty one. */
  ingress?: IngressRequest
  /** Those that the proxies are going to take, unless they run already. */
  ports: WantedPort[]
  warnings: string[]
}

/** Throws ConfigError, or CommandError `conflict` if this host's node is too old. */
export const resolveIngress = async (
  project: LoadedProject,
  { declared, specs }: { declared: DeclaredRoutes; specs: Specs },
  connection: ClusterConnection,
  options: Pick<UpOptions, 'removeOrphans'>,
): Promise<ResolvedIngress> => {
  const { cluster } = connection
  const service = Object.keys(specs).find((name) => declared.get(name)?.length)
  const outdated = findHostsWithout(INGRESS_CAPABILITY, cluster, project.name)
  const own = outdated.find(({ id }) => id === cluster.self)
  if (own) {
    if (!service && !project['x-serfnode']?.acme_dns) return { ports: [], warnings: [] }
    const message = `${project.name} uses x-serfnode.${service ? 'ingress' : 'acme_dns'}, but the Serfnode on ${own.name} is too old for that`
    throw new CommandError('conflict', message, { hint: describeUpdates([own]) })
  }
  const ingress = { routes: withPorts(project, declared, specs), ...readDns(project) }
  const isUsed = Boolean(ingress.acme_dns?.resolvers?.length)
  checkProjectSupport({ capability: RESOLVERS_CAPABILITY, isUsed }, cluster, project.name)
  const warnings = Object.entries(ingress.acme_dns?.environment ?? {}).flatMap(([name, value]) =>
    value ? [] : `x-serfnode.acme_dns.environment.${name} is empty; is its variable set?`,
  )
  if (!service) return { ingress, ports: [], warnings }

  const {
    ports,
    problems,
    changedUrls = [],
  } = await checkInCluster(project, ingress, connection, options)
  throwRouteProblems(project, problems)
  assertUnpublished(project, specs, ports)
  throwRouteProblems(
    project,
    await findBrokenRoutes({ ...connection, project, specs }, ingress, changedUrls),
  )
  if (outdated.length > 0) {
    const names = outdated.map(({ name }) => name).join(', ')
    warnings.push(
      `the Serfnode on ${names} is too old to run the proxy of ingress; ${describeUpdates(outdated)}`,
    )
  }
  const added = cluster.replicas.some((replica) => replica.project === INGRESS_PROJECT) ? [] : ports
  return {
    ingress,
    warnings,
    ports: added.map((port) => ({ port, protocol: 'tcp', service, isForIngress: true })),
  }
}

const readDns = (project: LoadedProject): Pick<IngressRequest, 'acme_dns'> => {
  const written = project['x-serfnode']?.acme_dns
  if (!written) return {}
  const dns: IngressRequest['acme_dns'] = { environment: {}, ...written }
  return { acme_dns: withVariableNames(dns, findDnsSources(project)) }
}

const withPorts = (
  project: LoadedProject,
  declared: DeclaredRoutes,
  specs: Specs,
): IngressRequest['routes'] => {
  const problems: RouteProblem[] = []
  const entries = Object.entries(specs).map(([service, spec]) => {
    const drafts = declared.get(service) ?? []
    if (drafts.length === 0) return [service, []] as const
    const candidates = listPortCandidates(spec)
    const isPending = candidates.length === 0 && spec.image_id === PENDING_IMAGE_ID
    const index = drafts.findIndex(({ port }) => port === undefined)
    const obstacle = findRoutingObstacle(spec, specs)
    if (obstacle) problems.push({ service, index: 0, key: 'url', message: obstacle })
    else if (index >= 0 && candidates.length !== 1 && !isPending)
      problems.push({ service, index, key: 'url', message: askForPort(service, candidates) })
    return [
      service,
      drafts.map((draft) => ({ port: candidates[0] ?? PENDING_PORT, ...draft })),
    ] as const
  })
  throwRouteProblems(project, problems)
  return Object.fromEntries(entries)
}

const askForPort = (service: string, candidates: readonly number[]): string => {
  const reason =
    candidates.length > 0
      ? `${service} has the ports ${candidates.slice(0, 5).join(', ')}`
      : `neither ${service} nor its image exposes a TCP port`
  return `${reason}; say which one serves HTTP: { url: URL, port: ${candidates[0] ?? 8080} }`
}

const checkInCluster = async (
  project: LoadedProject,
  ingress: IngressRequest,
  { host, cluster }: ClusterConnection,
  { removeOrphans }: Pick<UpOptions, 'removeOrphans'>,
): Promise<{
  ports: readonly number[]
  problems: readonly RouteProblem[]
  changedUrls?: string[]
}> => {
  if (cluster.hosts.length > 0) {
    const without = removeOrphans ? findOrphans(project, await host.services()) : []
    const preview = await host.post(`/v1/projects/${project.name}/preview`, {
      services: {},
      ingress,
      without,
    })
    const before = new Map(preview.deployed?.settings.map(({ name, value }) => [name, value]))
    const changedUrls = (preview.settings ?? []).flatMap(({ kind, name, value }) =>
      kind === 'route' && (before.get(name) ?? value) !== value ? name : [],
    )
    if (preview.ingress) return { ...preview.ingress, changedUrls }
  }
  // A dry run on a host without a node.
  const settings = parseIngressSettings({})
  const empty = { stored: [], services: new Map(), settings, nowMs: 0 }
  return { ...planRoutes(empty, project.name, ingress), ports: Object.values(settings.ports) }
}

const assertUnpublished = (project: LoadedProject, specs: Specs, ports: readonly number[]): void =>
  throwIfAny(
    project,
    Object.entries(specs).flatMap(([name, spec]) => {
      const port = findPublishedPort(spec, ports)
      return port ? { path: ['services', name, 'ports'], message: describeIngressPort(port) } : []
    }),
  )
