// Gives each route its port, and asks the node whether the routes fit with the rest of the cluster.
import type { HostClient } from '../../connect/api/host-client.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { Finding } from '../../spec/compose/parse/context.ts'
import { listPortCandidates } from '../../spec/compose/route-ports.ts'
import {
  describeIngressPort,
  findPublishedPort,
  findRoutingObstacle,
  MOVE_INGRESS,
} from '../../spec/ingress/check-routes.ts'
import type { IngressRequest, RouteProblem } from '../../spec/ingress/ingress-request.ts'
import { planRoutes } from '../../spec/ingress/plan-routes.ts'
import { parseIngressSettings } from '../../spec/ingress/settings.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { PENDING_PORT } from '../../views/route-settings.ts'
import { PENDING_IMAGE_ID } from '../images/image-recorder.ts'
import type { WantedPort } from '../ports/port-owners.ts'
import { readPreview } from '../project/read-preview.ts'
import { refuseFindings, type UpVerdict } from '../up/guards/verdict.ts'
import type { ClusterRequest, UpRequest } from '../up/request.ts'
import { findBrokenRoutes } from './check-listening.ts'
import { locateRouteProblems } from './read-routes.ts'

export type RouteFacts = {
  /** In the order in which they are reported. Only the first list that is not empty is. */
  findings: readonly (readonly Finding[])[]
  /** The ports that the proxies are going to take, unless they run already. */
  newPorts: readonly WantedPort[]
}

type RoutingUp = Pick<ClusterRequest, 'project' | 'cluster'> & {
  specs: Specs
  settings: { ingress?: IngressRequest }
  removed: readonly string[]
}

export const refuseBrokenRoutes = (up: {
  project: LoadedProject
  routing: RouteFacts
}): UpVerdict[] => up.routing.findings.flatMap((findings) => refuseFindings(up.project, findings))

/** `ownProblems` are those of `toIngressRequest`. */
export const observeRoutes = async (
  up: RoutingUp,
  ownProblems: readonly RouteProblem[],
  client: HostClient,
): Promise<RouteFacts> => {
  const { project, cluster, specs, settings } = up
  const { ingress } = settings
  const [service] = Object.entries(ingress?.routes ?? {}).find(([, { length }]) => length > 0) ?? []
  if (!ingress || service === undefined || ownProblems.length > 0)
    return { findings: [locateRouteProblems(project, ownProblems)], newPorts: [] }
  const { ports, problems, changedUrls = [] } = await checkInCluster(up, ingress, client)
  const broken = await findBrokenRoutes({ ...up, host: client }, ingress, changedUrls)
  const hasProxies = cluster.replicas.some((replica) => replica.project === INGRESS_PROJECT)
  return {
    findings: [
      locateRouteProblems(project, problems),
      findPublishedPorts(specs, ports),
      locateRouteProblems(project, broken),
    ],
    newPorts: hasProxies
      ? []
      : ports.map((port) => ({ port, protocol: 'tcp', service, isForIngress: true })),
  }
}

export const toIngressRequest = (
  { settings, routes: declared }: UpRequest,
  specs: Specs,
): { ingress: IngressRequest; problems: RouteProblem[] } => {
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
  return { ingress: { ...settings.ingress, routes: Object.fromEntries(entries) }, problems }
}

const askForPort = (service: string, candidates: readonly number[]): string => {
  const reason =
    candidates.length > 0
      ? `${service} has the ports ${candidates.slice(0, 5).join(', ')}`
      : `neither ${service} nor its image exposes a TCP port`
  return `${reason}; say which one serves HTTP: { url: URL, port: ${candidates[0] ?? 8080} }`
}

const checkInCluster = async (
  { project, cluster, removed }: RoutingUp,
  ingress: IngressRequest,
  client: HostClient,
): Promise<{
  ports: readonly number[]
  problems: readonly RouteProblem[]
  changedUrls?: string[]
}> => {
  const request = { services: {}, ingress, without: removed }
  const preview = await readPreview({ host: client, cluster }, project.name, request)
  if (!preview?.ingress) {
    // A dry run on a host without a node.
    const settings = parseIngressSettings({})
    const empty = { stored: [], services: new Map(), settings, nowMs: 0 }
    return { ...planRoutes(empty, project.name, ingress), ports: Object.values(settings.ports) }
  }
  const before = new Map(preview.deployed?.settings.map(({ name, value }) => [name, value]))
  const changedUrls = (preview.settings ?? []).flatMap(({ kind, name, value }) =>
    kind === 'route' && (before.get(name) ?? value) !== value ? name : [],
  )
  return { ...preview.ingress, changedUrls }
}

const findPublishedPorts = (specs: Specs, ports: readonly number[]): Finding[] =>
  Object.entries(specs).flatMap(([name, spec]) => {
    const port = findPublishedPort(spec, ports)
    return port
      ? {
          path: ['services', name, 'ports'],
          message: describeIngressPort(port),
          steps: [MOVE_INGRESS],
        }
      : []
  })
