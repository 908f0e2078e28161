import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { wildcardAddress } from '../../cluster/membership/serf-config.ts'
import { createProxyCertificate } from '../../cluster/secret/certificate.ts'
import { createWaker, deferred } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { createFeed } from '../../lib/feed.ts'
import { writeAtomic } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import type { Endpoint, ProxyRoute } from '../../network/endpoints/endpoint.ts'
import { nodeAddresses } from '../../network/endpoints/endpoint.ts'
import type { EndpointSource } from '../../network/endpoints/endpoint-view.ts'
import {
  endpointsUntilProxyUpdate,
  endpointsWithoutProxy,
} from '../../network/endpoints/fallback-endpoints.ts'
import { createMemberLocator } from '../../network/endpoints/member-locations.ts'
import { createEndpointResolver } from '../../network/endpoints/resolve-endpoints.ts'
import { findUnreachablePorts } from '../../network/endpoints/unreachable-ports.ts'
import { VIRTUAL_SUBNET } from '../../network/endpoints/virtual-addresses.ts'
import type { ProxySpec } from '../../network/proxy/haproxy-backends.ts'
import { redirectToProxy } from '../../network/proxy/redirect.ts'
import type { Settings } from '../../spec/types.ts'
import type { BootRecord } from '../node/boot.ts'
import { containerAddress, type LocalEngine } from '../node/local-node.ts'
import { PROXY_DIR } from '../node/paths.ts'
import { toHelperEngine } from './advertise-context.ts'
import { createNearbyMembers } from './nearby-members.ts'
import { checkRemoteProxies } from './proxy-check.ts'
import { applyProxyConfig, isProxyRunning, stopProxy } from './proxy-service.ts'

export type NodeProxyOptions = {
  boot: BootRecord
  engine: LocalEngine | undefined
  catalog: Catalog
  settings: Pick<Settings, 'children' | 'handlers' | 'forwarder_port' | 'names_port' | 'host'>
  /** What is wrong about `topic`; undefined: nothing any more. */
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

const CHECK_MS = 30_000
const AGAIN_MS = 2_000
/** Programs keep addresses for a while, also that of a name which needs the forwarder no more. */
const KEPT_MS = 600_000
/** There as long as the network of the node, which is new at each start of its container. */
const REDIRECTED = `${PROXY_DIR}/redirected`
const CERTIFICATE = `${PROXY_DIR}/cluster.pem`

type ForServices = { address: string; endpoints: readonly ProxyRoute[] }
type Shown = { services: readonly NodeInfo[]; endpoints: ReadonlyMap<string, Endpoint> }

/**
 * Finds where each name leads from this node, and runs the forwarder for those that need it. `names` is the
 * catalog for what shows names: a name is in it when it leads to its service.
 */
export const createNodeProxy = (options: NodeProxyOptions) => {
  const { boot, engine, catalog, settings, onProblem, log, signal } = options
  const { children, handlers, names_port, forwarder_port } = settings
  const feed = createFeed<'news'>({ limit: 1, instead: 'news' })
  const wake = createWaker()
  const [findPlaces, findWays] = [createMemberLocator(), createEndpointResolver()]
  const first = deferred()
  const address = containerAddress(engine)
  const usesNodeNames = children.some(({ templates }) => templates.length > 0)
  const isUser = children.length + handlers.length > 0
  // On the host's network all of loopback is the host's.
  const own = address && (isUser || settings.host) ? engine : undefined
  const near = own && createNearbyMembers({ own, boot, log, signal })
  let shown: Shown = { services: [], endpoints: new Map() }
  let led: readonly NodeInfo[] = []
  let served: readonly number[] = []
  let ofHost: ForServices | undefined
  let hasCertificate = false
  let unreachable: ReadonlySet<string> = new Set()
  let done: unknown[] = []
  let neededAt = Number.NEGATIVE_INFINITY
  let lost: ReadonlyMap<string, string> = new Map()

  const publish = (services: readonly NodeInfo[], next: readonly Endpoint[]): void => {
    const isSame =
      next.length === shown.endpoints.size &&
      next.every((way) => shown.endpoints.get(way.name) === way)
    if (isSame && services === shown.services) return
    // The same object as long as nothing changes.
    shown = {
      services,
      endpoints: isSame ? shown.endpoints : new Map(next.map((way) => [way.name, way])),
    }
    feed.publish(['news'])
  }

  const openWay = async (engine: LocalEngine): Promise<void> => {
    if (existsSync(REDIRECTED)) return
    const { node, labels } = toHelperEngine(engine, boot)
    const helper = { docker: engine.docker, node, labels: labels.redirect, signal }
    await redirectToProxy(helper, { net: VIRTUAL_SUBNET, port: names_port })
    await writeFile(REDIRECTED, '')
  }

  const forwarding = (endpoints: readonly Endpoint[]): ProxySpec => ({
    port: names_port,
    // Nobody here uses the node's own names, and a new one would take a reload.
    endpoints: [...(isUser ? endpoints : []), ...(ofHost?.endpoints ?? [])],
    ...(ofHost && { serviceAddress: ofHost.address }),
    unreachable,
    ...(hasCertificate && { certificate: CERTIFICATE }),
    ...(boot.forwarder_port !== undefined &&
      address && {
        served: {
          host: wildcardAddress(boot.serf_ip),
          port: forwarder_port,
          address,
          ports: served,
        },
      }),
  })

  const isForwarderWanted = (endpoints: readonly Endpoint[]): boolean => {
    if (endpoints.some(({ isProxied }) => isProxied)) neededAt = performance.now()
    const isServing = boot.forwarder_port !== undefined && served.length > 0
    return isServing || ofHost !== undefined || performance.now() - neededAt < KEPT_MS
  }

  /** Whether names may lead to the forwarder. */
  const forward = async (endpoints: readonly Endpoint[], isWanted: boolean): Promise<boolean> => {
    if (!own) return false
    // One that an agent before this one has started goes on until the services are known.
    if (settings.host && !ofHost) return true
    if (!isWanted) {
      await stopProxy()
      return true
    }
    try {
      await applyProxyConfig(forwarding(endpoints), signal)
      if (isUser && neededAt > Number.NEGATIVE_INFINITY) await openWay(own)
      onProblem('forwarder', undefined)
      return true
    } catch (error) {
      if (signal.aborted) throw error
      onProblem('forwarder', `the forwarder does not run: ${describeError(error)}`)
      return false
    }
  }

  const show = async (): Promise<void> => {
    const { services, members } = catalog.snapshot()
    const found = (await near?.find(members)) ?? new Map()
    const places = findPlaces(members, found, { self: boot.id, usesNodeNames, hasCertificate })
    const endpoints = findWays(services, places)
    const isWanted = isForwarderWanted(endpoints)
    const next = [endpoints, served, ofHost, unreachable, hasCertificate, isWanted]
    const isDone = next.every((one, at) => one === done[at])
    // Names that need no change of the forwarder do not wait for it: one of the dead must go at once.
    if (!isDone) publish(services, endpointsUntilProxyUpdate(endpoints, shown.endpoints, services))
    const isUsable = isDone || (await forward(endpoints, isWanted))
    done = isUsable ? next : []
    // One that is only slow goes on with the names that it has.
    const isLate = !isUsable && own !== undefined && (await isProxyRunning())
    const others = isLate
      ? endpointsUntilProxyUpdate(endpoints, shown.endpoints, services)
      : endpointsWithoutProxy(services, endpoints)
    const usable = isUsable ? endpoints : others
    publish(services, usable)
    if (usesNodeNames && led !== services) feed.publish(['news'])
    led = services
    if (isUser) report(findUnreachablePorts(services, usable, places))
    first.resolve()
  }

  const report = (now: ReadonlyMap<string, string>): void => {
    for (const name of new Set([...lost.keys(), ...now.keys()])) {
      onProblem(`name ${name}`, now.get(name))
    }
    lost = now
  }

  const follow = async (): Promise<void> => {
    for await (const _ of catalog.changes(signal)) wake.now()
  }

  const repeat = async (): Promise<void> => {
    while (!signal.aborted) {
      await show()
      await wake.next(done.length > 0 || !own ? CHECK_MS : AGAIN_MS, signal)
    }
  }

  const names: EndpointSource = { snapshot: () => shown, changes: feed.read }
  return {
    names,
    /** Where each port of a node, by member name, has its own number; for nodes that are called by name. */
    ips: (): ReadonlyMap<string, string> =>
      nodeAddresses(shown.endpoints).set(boot.id, address || boot.serf_ip),
    /** The services to which the forwarder has been given a way, where they need one. */
    led: (): readonly NodeInfo[] => led,
    /** Resolves when `names` is known. */
    ready: first.promise,
    /** Ports of this node that other hosts reach by the forwarder alone. */
    serve: (ports: readonly number[]): void => {
      if (`${ports}` === `${served}`) return
      served = ports
      wake.now()
    },
    /** Services of this host; other containers reach them through the forwarder as well. */
    serveServices: (next: ForServices): void => {
      if (isDeepStrictEqual(next, ofHost)) return
      ofHost = next
      wake.now()
    },
    /** The cluster's secret is known; undefined: it has none, and other forwarders cannot be trusted. */
    useSecret: async (secret: Buffer | undefined): Promise<void> => {
      if (secret) {
        await mkdir(PROXY_DIR, { recursive: true, mode: 0o700 })
        await writeAtomic(CERTIFICATE, createProxyCertificate(secret), 0o600)
      }
      hasCertificate = secret !== undefined
      wake.now()
    },
    run: async (): Promise<void> => {
      const onSilent = (places: ReadonlySet<string>): void => {
        unreachable = places
        wake.now()
      }
      const checking =
        own &&
        checkRemoteProxies({
          names,
          services: () => ofHost?.endpoints ?? [],
          onSilent,
          onProblem,
          signal,
        })
      await Promise.all([follow(), repeat(), checking])
    },
  }
}

export type NodeProxy = ReturnType<typeof createNodeProxy>
