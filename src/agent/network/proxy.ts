import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { wildcardAddress } from '../../cluster/membership/serf-config.ts'
import { createProxyCertificate } from '../../cluster/secret/certificate.ts'
import { clusterId } from '../../cluster/secret/secret.ts'
import { createWaker, deferred } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { createNotifier } from '../../lib/feed.ts'
import { writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { memoizeFrozen } from '../../lib/memoize.ts'
import { RESYNC_MS } from '../../lib/time.ts'
import { type Endpoint, nodeAddresses, type ProxyRoute } from '../../network/endpoints/endpoint.ts'
import type { EndpointSource } from '../../network/endpoints/endpoint-view.ts'
import {
  endpointsUntilProxyUpdate,
  endpointsWithoutProxy,
} from '../../network/endpoints/fallback-endpoints.ts'
import { createMemberLocator } from '../../network/endpoints/member-locations.ts'
import { createEndpointResolver } from '../../network/endpoints/resolve-endpoints.ts'
import type { ServiceEndpoint } from '../../network/endpoints/service-endpoints.ts'
import { findUnreachablePorts } from '../../network/endpoints/unreachable-ports.ts'
import { VIRTUAL_SUBNET } from '../../network/endpoints/virtual-addresses.ts'
import type { ProxySpec } from '../../network/proxy/haproxy-backends.ts'
import { redirectToProxy } from '../../network/proxy/redirect.ts'
import type { Settings } from '../../spec/types.ts'
import { type BootRecord, findProxyPort } from '../node/boot.ts'
import { containerAddress, type LocalEngine } from '../node/local-node.ts'
import { PROXY_CERTIFICATE_FILE, PROXY_DIR, TUNNEL_SOCKET } from '../node/paths.ts'
import { toHelperEngine } from './advertise-context.ts'
import { createNearbyMembers } from './nearby-members.ts'
import { checkRemoteProxies } from './proxy-check.ts'
import { applyProxyConfig, isProxyRunning, stopProxy, swapCertificate } from './proxy-service.ts'

type NodeProxyOptions = {
  boot: BootRecord
  engine: LocalEngine | undefined
  catalog: Catalog
  settings: Settings
  /** Called with undefined when the problem with `topic` is resolved. */
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const RETRY_MS = 2_000
/** The proxy keeps running this long after its last use, because programs cache addresses. */
const LINGER_MS = 600_000
/** Marks that the redirect rule is installed. Both are gone when the container restarts. */
const REDIRECT_MARKER_FILE = `${PROXY_DIR}/redirected`

type HostServiceRoutes = Pick<ProxySpec, 'endpoints' | 'replicas'> & {
  address: string
  isNeeded: boolean
}
type PublishedNames = { services: readonly NodeInfo[]; endpoints: ReadonlyMap<string, Endpoint> }

/**
 * Resolves each name to an endpoint as seen from this node, and runs the proxy for those that need
 * it. `names` feeds the hosts file and DNS, and contains a name only once it reaches its service.
 */
export const createNodeProxy = (options: NodeProxyOptions) => {
  const { boot, engine, catalog, settings, onProblem, log, signal } = options
  const { children, handlers, names_port, forwarder_port } = settings
  const { notify, changes } = createNotifier()
  const wake = createWaker()
  const [locateMembers, resolveEndpoints] = [createMemberLocator(), createEndpointResolver()]
  const firstPublish = deferred()
  const address = containerAddress(engine)
  const usesNodeNames =
    settings.api.consul !== undefined || children.some(({ templates }) => templates.length > 0)
  const servedPort = findProxyPort(boot, settings)
  const hasLocalClients = children.length + handlers.length > 0
  // On the host network, loopback belongs to the host, so the proxy cannot use virtual addresses.
  const proxyEngine = address && (hasLocalClients || settings.host) ? engine : undefined
  const nearbyMembers =
    proxyEngine && createNearbyMembers({ engine: proxyEngine, boot, log, signal })
  let published: PublishedNames = { services: [], endpoints: new Map() }
  let routedServices: readonly NodeInfo[] = []
  let servedPorts: readonly number[] = []
  let hostRoutes: HostServiceRoutes | undefined
  let wantedServices: readonly ServiceEndpoint[] = []
  let serviceEndpoints = wantedServices
  let certificateId: string | undefined
  let unreachable: ReadonlySet<string> = new Set()
  let appliedInputs: unknown[] = []
  let lastNeededAt = Number.NEGATIVE_INFINITY
  let hostLastNeededAt = Number.NEGATIVE_INFINITY
  let portProblems: ReadonlyMap<string, string> = new Map()

  const publish = (services: readonly NodeInfo[], next: readonly Endpoint[]): void => {
    const isSame =
      next.length === published.endpoints.size &&
      next.every((endpoint) => published.endpoints.get(endpoint.name) === endpoint)
    if (isSame && services === published.services) return
    // Keep the same map while the endpoints are unchanged, because readers compare by identity.
    published = {
      services,
      endpoints: isSame
        ? published.endpoints
        : new Map(next.map((endpoint) => [endpoint.name, endpoint])),
    }
    notify()
  }

  const installRedirect = async (engine: LocalEngine): Promise<void> => {
    if (existsSync(REDIRECT_MARKER_FILE)) return
    const { node, labels } = toHelperEngine(engine, boot)
    const helper = { docker: engine.docker, node, labels: labels.redirect, signal }
    await redirectToProxy(helper, { net: VIRTUAL_SUBNET, port: names_port })
    await writeFile(REDIRECT_MARKER_FILE, '')
  }

  const toProxySpec = (endpoints: readonly ProxyRoute[]): ProxySpec => ({
    port: names_port,
    isSocketActivated: !settings.host,
    // Without local clients, skip the node's own endpoints: each new one would cost a reload.
    endpoints: [...(hasLocalClients ? endpoints : []), ...(hostRoutes?.endpoints ?? [])],
    ...(hostRoutes && { serviceAddress: hostRoutes.address, replicas: hostRoutes.replicas }),
    unreachable,
    ...(certificateId && { certificate: PROXY_CERTIFICATE_FILE, certificateId }),
    ...(servedPort !== undefined &&
      address && {
        served: {
          host: wildcardAddress(boot.serf_ip),
          port: forwarder_port,
          address,
          ports: servedPorts,
          ...(settings.host && { tunnelSocket: TUNNEL_SOCKET }),
          isEngineOnly: boot.forwarder_port === undefined,
        },
      }),
  })

  const isProxyNeeded = (endpoints: readonly Endpoint[]): boolean => {
    if (wantedServices.length > 0 || endpoints.some(({ isProxied }) => isProxied))
      lastNeededAt = performance.now()
    const isServing = boot.forwarder_port !== undefined && servedPorts.length > 0
    const idleMs = performance.now() - Math.max(lastNeededAt, hostLastNeededAt)
    return isServing || hostRoutes?.isNeeded === true || idleMs < LINGER_MS
  }

  /** Starts, updates or stops the proxy. Returns whether names may resolve to it. */
  const syncProxy = async (
    endpoints: readonly ProxyRoute[],
    isNeeded: boolean,
  ): Promise<boolean> => {
    if (!proxyEngine) return false
    // Leave the previous agent's proxy running until the host's services are known.
    if (settings.host && !hostRoutes) return true
    if (!isNeeded) {
      await stopProxy()
      return true
    }
    try {
      await applyProxyConfig(toProxySpec(endpoints), signal)
      if (hasLocalClients && lastNeededAt > Number.NEGATIVE_INFINITY)
        await installRedirect(proxyEngine)
      onProblem('proxy', undefined)
      return true
    } catch (error) {
      if (signal.aborted) throw error
      onProblem('proxy', `the proxy is not running: ${describeError(error)}`)
      return false
    }
  }

  const reconcile = async (): Promise<void> => {
    const { services, members } = catalog.snapshot()
    const nearby = (await nearbyMembers?.find(members)) ?? new Map()
    const locations = locateMembers(members, nearby, {
      self: boot.id,
      usesNodeNames,
      hasCertificate: certificateId !== undefined,
    })
    const endpoints = resolveEndpoints(services, locations)
    const isNeeded = isProxyNeeded(endpoints)
    const remote = wantedServices
    const inputs = [
      endpoints,
      remote,
      servedPorts,
      hostRoutes,
      unreachable,
      certificateId,
      isNeeded,
    ]
    const isApplied = inputs.every((input, index) => input === appliedInputs[index])
    // Publish what needs no proxy change first, so that a dead member's name disappears at once.
    if (!isApplied)
      publish(services, endpointsUntilProxyUpdate(endpoints, published.endpoints, services))
    const isUsable = isApplied || (await syncProxy([...endpoints, ...remote], isNeeded))
    appliedInputs = isUsable ? inputs : []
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

  const wakeOnCatalogChange = async (): Promise<void> => {
    for await (const _ of catalog.changes(signal)) wake.now()
  }

  const reconcileLoop = async (): Promise<void> => {
    while (!signal.aborted) {
      await reconcile()
      await wake.next(appliedInputs.length > 0 || !proxyEngine ? RESYNC_MS : RETRY_MS, signal)
    }
  }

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
      if (hostRoutes?.isNeeded) hostLastNeededAt = performance.now()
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
      if (secret) {
        const pem = createProxyCertificate(secret)
        await mkdir(PROXY_DIR, { recursive: true, mode: 0o700 })
        await writeAtomic(PROXY_CERTIFICATE_FILE, pem, 0o600)
        // It fails if no proxy runs, and the reload loads the file in any case.
        if (certificateId) await swapCertificate(PROXY_CERTIFICATE_FILE, pem).catch(() => {})
      }
      certificateId = secret && clusterId(secret)
      wake.now()
    },
    run: async (): Promise<void> => {
      const onUnreachable = (addresses: ReadonlySet<string>): void => {
        unreachable = addresses
        wake.now()
      }
      const checking =
        proxyEngine &&
        checkRemoteProxies({
          names,
          services: () => hostRoutes?.endpoints ?? serviceEndpoints,
          onUnreachable,
          onProblem,
          signal,
        })
      await Promise.all([wakeOnCatalogChange(), reconcileLoop(), checking])
    },
  }
}

export type NodeProxy = ReturnType<typeof createNodeProxy>
