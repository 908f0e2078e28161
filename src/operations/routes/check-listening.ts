// A replica counts as ready even if it never opens its port, and a changed `port` restarts nothing.
// So `up` looks at the sockets of one container of each routed service.

import { createHostClient } from '../../connect/api/host-client.ts'
import { type HostEngine, toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { forEachConcurrently } from '../../lib/async.ts'
import { CommandError } from '../../lib/command-error.ts'
import { ipFamily } from '../../lib/ip.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { deadlineSignal, pollUntil } from '../../lib/time.ts'
import type { IngressRequest, RouteProblem } from '../../spec/ingress/ingress-request.ts'
import { type Route, routeUrl } from '../../spec/ingress/routes.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { listEngineContainers, type ProjectContainer } from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { type Listener, readThroughHelper } from '../ports/listeners.ts'

export type RoutedUp = ClusterConnection & {
  project: { name: string }
  specs: Specs
  settings?: { ingress?: IngressRequest }
}

const DEFAULT_WAIT_S = 15
const READ_TIMEOUT_MS = 30_000
const CONCURRENCY = 4
const DOCKER_DNS = '127.0.0.11'

/** Throws CommandError `failed` if nothing listens on the port of a route. */
export const checkListening = async (
  up: RoutedUp,
  waitTimeoutS: number | undefined,
  { err, signal }: Pick<OperationContext, 'err' | 'signal'>,
): Promise<void> => {
  const limits = { timeoutMs: (waitTimeoutS || DEFAULT_WAIT_S) * 1000, intervalMs: 2_000, signal }
  const problems = new Map<string, string | undefined>()
  const check = async (service: string, routes: readonly Route[]): Promise<boolean> => {
    const listeners = await readServiceListeners(up, service).catch(() => {
      if (!signal.aborted) warn(err, `could not check that ${service} listens on its routed ports`)
      return undefined
    })
    problems.set(service, listeners && findClosedPort(service, routes, listeners))
    return !problems.get(service)
  }
  // A runtime such as gVisor keeps its sockets out of the kernel's tables.
  const routed = Object.entries(up.settings?.ingress?.routes ?? {}).filter(
    ([service, routes]) => routes.length > 0 && !up.specs[service]?.host.Runtime,
  )
  await forEachConcurrently(routed, CONCURRENCY, ([service, routes]) =>
    pollUntil(() => check(service, routes), limits),
  )
  signal.throwIfAborted()
  const lines = [...problems.values()].filter(Boolean)
  if (lines.length === 0) return
  throw new CommandError('failed', lines.join('\n'), {
    hint: 'the route is deployed; correct this, and repeat this command; a program that starts slowly needs a healthcheck',
  })
}

/** Before the `up`: which of these URLs would be sent to a closed port of containers that stay. */
export const findBrokenRoutes = async (
  up: RoutedUp,
  { routes }: IngressRequest,
  urls: readonly string[],
): Promise<RouteProblem[]> => {
  const problems: RouteProblem[] = []
  const isChanged = (route: Route): boolean => urls.includes(routeUrl(route))
  for (const [service, list] of Object.entries(routes)) {
    if (!list.some(isChanged) || !keepsContainers(up, service)) continue
    // The check after the `up` warns if the sockets cannot be read.
    const listeners = (await readServiceListeners(up, service).catch(() => undefined)) ?? []
    // A program without any port may be starting.
    if (!listeners.some(isOwnSocket)) continue
    for (const [index, route] of list.entries()) {
      const message = isChanged(route) && describeClosedPort(service, route, listeners)
      if (message) problems.push({ service, index, key: 'port', message })
    }
  }
  return problems
}

const keepsContainers = ({ project, cluster, specs }: RoutedUp, service: string): boolean => {
  const replicas = cluster.replicas.filter(
    (each) => each.project === project.name && each.service === service,
  )
  return replicas.length > 0 && replicas.every(({ version }) => version === specs[service]?.version)
}

export const findClosedPort = (
  service: string,
  routes: readonly Route[],
  listeners: readonly Listener[],
): string | undefined => {
  for (const route of routes) {
    const cause = describeClosedPort(service, route, listeners)
    if (cause) return `${routeUrl(route)} does not answer: ${cause}`
  }
  return undefined
}

const isOwnSocket = ({ protocol, address }: Listener): boolean =>
  protocol === 'tcp' && address !== DOCKER_DNS

const describeClosedPort = (
  service: string,
  route: Route,
  listeners: readonly Listener[],
): string | undefined => {
  const own = listeners.filter(isOwnSocket)
  const open = new Set(own.filter(isReachable).map(({ port }) => port))
  if (open.has(route.port)) return undefined
  const hidden = own.find(({ port }) => port === route.port)
  if (hidden)
    return `${service} has port ${route.port} only at ${hidden.address}; make it listen at 0.0.0.0`
  const others = open.size > 0 ? `, but on ${[...open].slice(0, 5).join(', ')}` : ''
  return `${service} does not listen on port ${route.port}${others}`
}

const isReachable = ({ address = '::' }: Listener): boolean =>
  address === '::' || (ipFamily(address) === 4 && !address.startsWith('127.'))

/** Undefined if no container of the service runs. */
const readServiceListeners = async (
  { host, cluster, project }: RoutedUp,
  service: string,
): Promise<Listener[] | undefined> => {
  const signal = deadlineSignal(READ_TIMEOUT_MS, host.signal)
  const engines = toHostEngines(createHostClient(host.docker, host.id, signal), cluster)
  const newest = await findNewestContainer(engines, project.name, service)
  if (!newest) return undefined
  const { Image } = await requireHostNode(newest.docker, newest.host)
  return readThroughHelper(newest.docker, Image, signal, `container:${newest.containerId}`)
}

/** Of the first engine on which the service runs. */
export const findNewestContainer = async (
  engines: readonly HostEngine[],
  project: string,
  service: string,
): Promise<ProjectContainer | undefined> => {
  for (const engine of engines) {
    const [newest] = (await listEngineContainers(engine, { project, services: [service] }))
      .filter(({ isUp }) => isUp)
      .sort((a, b) => b.summary.Created - a.summary.Created)
    if (newest) return newest
  }
  return undefined
}
