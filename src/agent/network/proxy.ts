import { isDeepStrictEqual } from 'node:util'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { createProxyCertificate } from '../../cluster/secret/certificate.ts'
import { clusterId } from '../../cluster/secret/secret.ts'
import { createWaker, deferred, runTogether } from '../../lib/async.ts'
import { createNotifier } from '../../lib/feed.ts'
import { memoizeFrozen } from '../../lib/memoize.ts'
import { RESYNC_MS } from '../../lib/time.ts'
import { type Endpoint, nodeAddresses } from '../../network/endpoints/endpoint.ts'
import type { EndpointSource } from '../../network/endpoints/endpoint-view.ts'
import {
  endpointsUntilProxyUpdate,
  endpointsWithoutProxy,
} from '../../network/endpoints/fallback-endpoints.ts'
import { createMemberLocator } from '../../network/endpoints/member-locations.ts'
import { type PublishedNames, updateNames } from '../../network/endpoints/published-names.ts'
import { createEndpointResolver } from '../../network/endpoints/resolve-endpoints.ts'
import type { ServiceEndpoint } from '../../network/endpoints/service-endpoints.ts'
import { findUnreachablePorts } from '../../network/endpoints/unreachable-ports.ts'
import type { HostServiceRoutes } from '../../network/proxy/haproxy-backends.ts'
import { containerAddress } from '../node/local-node.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import { createNearbyMembers } from './nearby-members.ts'
import { checkRemoteProxies, createLostMemberCheck } from './proxy-check.ts'
import { createProxyRunner } from './proxy-runner.ts'
import { isProxyRunning, saveCertificate } from './proxy-service.ts'

const RETRY_MS = 2_000

/**
 * Resolves each name to an endpoint as seen from this node, and runs the proxy for those that need
 * it. `names` feeds the hosts file and DNS, and contains a name only once it reaches its service.
 */
export const createNodeProxy = (context: NodeContext) => {
  const { boot, engine, catalog, settings, onProblem, log, signal } = context
  const { children, handlers } = settings
  const { notify, changes } = createNotifier()
  const wake = createWaker()
  const [locateMembers, resolveEndpoints] = [createMemberLocator(), createEndpointResolver()]
  const firstPublish = deferred()
  const address = containerAddress(engine)
  const usesNodeNames =
    settings.api.consul !== undefined || children.some(({ templates }) => templates.length > 0)
  const hasLocalClients = children.length + handlers.length > 0
  // On the host network, loopback belongs to the host, so the proxy cannot use virtual addresses.
  const proxyEngine = address && (hasLocalClients || settings.host) ? engine : undefined
  const nearbyMembers =
    proxyEngine && createNearbyMembers({ engine: proxyEngine, boot, log, signal })
  const runner =
    proxyEngine && address
      ? createProxyRunner({
          engine: proxyEngine,
          address,
          boot,
          settings,
          hasLocalClients,
          onProblem: (problem) => onProblem('proxy', problem),
        })
      : undefined
  const lostMembers = runner && createLostMemberCheck(log)
  let published: PublishedNames = { services: [], endpoints: new Map() }
  let routedServices: readonly NodeInfo[] = []
  let servedPorts: readonly number[] = []
  let hostRoutes: HostServiceRoutes | undefined
  let wantedServices: readonly ServiceEndpoint[] = []
  let serviceEndpoints = wantedServices
  let certificateId: string | undefined
  let unreachable: ReadonlySet<string> = new Set()
  let appliedInputs: unknown[] = []
  let portProblems: ReadonlyMap<string, string> = new Map()

  const publish = (services: readonly NodeInfo[], endpoints: readonly Endpoint[]): void => {
    const before = published
    published = updateNames(before, services, endpoints)
    if (published !== before) notify()
  }

  const reconcile = async (signal: AbortSignal): Promise<void> => {
    const { services, members } = catalog.snapshot()
    lostMembers?.update(members)
    const nearby = (await nearbyMembers?.find(members)) ?? new Map()
    const locations = locateMembers(members, nearby, {
      self: boot.id,
      usesNodeNames,
      hasCertificate: certificateId !== undefined,
    })
    const endpoints = resolveEndpoints(services, locations)
    const remote = wantedServices
    const inputs = {
      endpoints,
      services: remote,
      servedPorts,
      hostRoutes,
      unreachable,
      certificateId,
    }
    const isNeeded = runner?.isNeeded(inputs) ?? false
    const values = [...Object.values(inputs), isNeeded]
    const isApplied = values.every((value, index) => value === appliedInputs[index])
    // Publish what needs no proxy change first, so that a dead member's name disappears at once.
    if (!isApplied)
      publish(services, endpointsUntilProxyUpdate(endpoints, published.endpoints, services))
    const isUsable = isApplied || (await runner?.sync(inputs, isNeeded, signal))
    appliedInputs = isUsable ? values : []
    // If the proxy is running but slow to update, keep the names that it already serves.
    const isLagging = !isUsable && proxyEngine !== undefined && (await isProxyRunning())
    const fallback = () =>
      isLagging
        ? endpointsUntilProxyUpdate(endpoints, published.endpoints, services)
        : endpointsWithoutProxy(services, endpoints)
    const usable = isUsable ? endpoints : fallback()
    publish(services, usable)
    if ((usesNodeNames && routedServices !== services) || serviceEndpoints !== remote) notify()
    routedServices = services
    if (isUsable) serviceEndpoints = remote
    if (hasLocalClients) reportPortProblems(findUnreachablePorts(services, usable, locations))
    firstPublish.resolve()
  }

  const reportPortProblems = (problems: ReadonlyMap<string, string>): void => {
    for (const name of new Set([...portProblems.keys(), ...problems.keys()])) {
      onProblem(`name ${name}`, problems.get(name))
    }
    portProblems = problems
  }

  const wakeOnCatalogChange = async (signal: AbortSignal): Promise<void> => {
    for await (const _ of catalog.changes(signal)) wake.now()
  }

  const reconcileLoop = async (signal: AbortSignal): Promise<void> => {
    while (!signal.aborted) {
      await reconcile(signal)
      await wake.next(appliedInputs.length > 0 || !proxyEngine ? RESYNC_MS : RETRY_MS, signal)
    }
  }

  const checkOtherProxies = (signal: AbortSignal) =>
    runner &&
    checkRemoteProxies({
      names,
      services: () => hostRoutes?.endpoints ?? serviceEndpoints,
      onUnreachable: (addresses) => {
        unreachable = addresses
        wake.now()
      },
      onProblem,
      log,
      signal,
    })

  const toIps = memoizeFrozen((endpoints: PublishedNames['endpoints']) =>
    nodeAddresses(endpoints).set(boot.id, address || boot.serf_ip),
  )
  const names: EndpointSource = { snapshot: () => published, changes }
  return {
    names,
    /** For each member name, the address at which that node's ports have their own numbers. */
    ips: (): ReadonlyMap<string, string> => toIps(Object.freeze(published.endpoints)),
    /** The services for which the proxy has been configured, as far as they need it. */
    routedServices: (): readonly NodeInfo[] => routedServices,
    /** Resolves when `names` is first available. */
    ready: firstPublish.promise,
    /** Sets the ports of this node that other hosts can reach only through its proxy. */
    serve: (ports: readonly number[]): void => {
      if (`${ports}` === `${servedPorts}`) return
      servedPorts = ports
      wake.now()
    },
    /** Sets the routes of this host's services, which other containers also reach through the proxy. */
    serveServices: (next: HostServiceRoutes): void => {
      if (isDeepStrictEqual(next, hostRoutes)) return
      if (hostRoutes?.isNeeded) runner?.noteHostUse()
      hostRoutes = next
      wake.now()
    },
    canRouteServices: proxyEngine !== undefined && hasLocalClients,
    /** Sets the routes from this node's children to Compose services. */
    routeServices: (next: readonly ServiceEndpoint[]): void => {
      if (isDeepStrictEqual(next, wantedServices)) return
      wantedServices = next
      wake.now()
    },
    /** Those routes, as far as the proxy serves them. `names` yields when they change. */
    serviceEndpoints: (): readonly ServiceEndpoint[] => serviceEndpoints,
    /** Provides the cluster secret, and each new one. Without it, other proxies cannot be authenticated. */
    useSecret: async (secret: Buffer | undefined): Promise<void> => {
      if (secret) await saveCertificate(createProxyCertificate(secret), certificateId !== undefined)
      certificateId = secret && clusterId(secret)
      wake.now()
    },
    run: () =>
      runTogether(signal, [
        wakeOnCatalogChange,
        reconcileLoop,
        checkOtherProxies,
        (until) => lostMembers?.run(until),
      ]),
  }
}

export type NodeProxy = ReturnType<typeof createNodeProxy>
