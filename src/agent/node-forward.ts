import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../catalog/catalog.ts'
import { createFeed } from '../catalog/feed.ts'
import type { NodeInfo } from '../catalog/node-info.ts'
import { forwardCertificate } from '../cluster/certificate.ts'
import { anyAddress } from '../cluster/serf-config.ts'
import type { Settings } from '../config/types.ts'
import { deferred } from '../lib/deferred.ts'
import { describeError } from '../lib/errors.ts'
import { writeAtomic } from '../lib/files.ts'
import type { Logger } from '../lib/log.ts'
import { waker } from '../lib/waker.ts'
import { redirect } from '../reach/redirect.ts'
import type { Forwarding } from '../surfaces/forward/backends.ts'
import type { ShownCatalog } from '../surfaces/surface.ts'
import { createFindPlaces } from '../ways/find-places.ts'
import { createFindWays, directOnly, meanwhile } from '../ways/find-ways.ts'
import { FORWARD_NET } from '../ways/loopback.ts'
import { lostPorts } from '../ways/lost-ports.ts'
import { nodeIps } from '../ways/node-ips.ts'
import type { Forwarded, Way } from '../ways/way.ts'
import type { Boot } from './boot.ts'
import { checkForwarders } from './forward-check.ts'
import { isUp, runForwarder, stopForwarder } from './forward-service.ts'
import { createNearMembers } from './near-members.ts'
import { type OwnEngine, ownAddress } from './own-node.ts'
import { FORWARD_DIR } from './paths.ts'
import { reachEngine } from './reach-parts.ts'

export type NodeForwardOptions = {
  boot: Boot
  engine: OwnEngine | undefined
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
const REDIRECTED = `${FORWARD_DIR}/redirected`
const CERTIFICATE = `${FORWARD_DIR}/cluster.pem`

type ForServices = { address: string; ways: readonly Forwarded[] }
type Shown = { services: readonly NodeInfo[]; ways: ReadonlyMap<string, Way> }

/**
 * Finds where each name leads from this node, and runs the forwarder for those that need it. `names` is the
 * catalog for what shows names: a name is in it when it leads to its service.
 */
export const createNodeForward = (options: NodeForwardOptions) => {
  const { boot, engine, catalog, settings, onProblem, log, signal } = options
  const { children, handlers, names_port, forwarder_port } = settings
  const feed = createFeed<'news'>({ limit: 1, instead: 'news' })
  const wake = waker()
  const [findPlaces, findWays] = [createFindPlaces(), createFindWays()]
  const first = deferred()
  const address = ownAddress(engine)
  const areNamed = children.some(({ templates }) => templates.length > 0)
  const isUser = children.length + handlers.length > 0
  // On the host's network all of loopback is the host's.
  const own = address && (isUser || settings.host) ? engine : undefined
  const near = own && createNearMembers({ own, boot, log, signal })
  let shown: Shown = { services: [], ways: new Map() }
  let led: readonly NodeInfo[] = []
  let served: readonly number[] = []
  let ofHost: ForServices | undefined
  let hasCertificate = false
  let silent: ReadonlySet<string> = new Set()
  let done: unknown[] = []
  let neededAt = Number.NEGATIVE_INFINITY
  let lost: ReadonlyMap<string, string> = new Map()

  const publish = (services: readonly NodeInfo[], next: readonly Way[]): void => {
    const isSame =
      next.length === shown.ways.size && next.every((way) => shown.ways.get(way.name) === way)
    if (isSame && services === shown.services) return
    // The same object as long as nothing changes.
    shown = { services, ways: isSame ? shown.ways : new Map(next.map((way) => [way.name, way])) }
    feed.publish(['news'])
  }

  const openWay = async (engine: OwnEngine): Promise<void> => {
    if (existsSync(REDIRECTED)) return
    const { node, labels } = reachEngine(engine, boot)
    const helper = { docker: engine.docker, node, labels: labels.redirect, signal }
    await redirect(helper, { net: FORWARD_NET, port: names_port })
    await writeFile(REDIRECTED, '')
  }

  const forwarding = (ways: readonly Way[]): Forwarding => ({
    port: names_port,
    // Nobody here uses the node's own names, and a new one would take a reload.
    ways: [...(isUser ? ways : []), ...(ofHost?.ways ?? [])],
    ...(ofHost && { alsoAt: ofHost.address }),
    silent,
    ...(hasCertificate && { certificate: CERTIFICATE }),
    ...(boot.forwarder_port !== undefined &&
      address && {
        served: {
          host: anyAddress(boot.serf_ip),
          port: forwarder_port,
          address,
          ports: served,
        },
      }),
  })

  const isForwarderWanted = (ways: readonly Way[]): boolean => {
    if (ways.some(({ isForwarded }) => isForwarded)) neededAt = performance.now()
    const isServing = boot.forwarder_port !== undefined && served.length > 0
    return isServing || ofHost !== undefined || performance.now() - neededAt < KEPT_MS
  }

  /** Whether names may lead to the forwarder. */
  const forward = async (ways: readonly Way[], isWanted: boolean): Promise<boolean> => {
    if (!own) return false
    // One that an agent before this one has started goes on until the services are known.
    if (settings.host && !ofHost) return true
    if (!isWanted) {
      await stopForwarder()
      return true
    }
    try {
      await runForwarder(forwarding(ways), signal)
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
    const places = findPlaces(members, found, { self: boot.id, areNamed, hasCertificate })
    const ways = findWays(services, places)
    const isWanted = isForwarderWanted(ways)
    const next = [ways, served, ofHost, silent, hasCertificate, isWanted]
    const isDone = next.every((one, at) => one === done[at])
    // Names that need no change of the forwarder do not wait for it: one of the dead must go at once.
    if (!isDone) publish(services, meanwhile(ways, shown.ways, services))
    const isUsable = isDone || (await forward(ways, isWanted))
    done = isUsable ? next : []
    // One that is only slow goes on with the names that it has.
    const isLate = !isUsable && own !== undefined && (await isUp())
    const others = isLate ? meanwhile(ways, shown.ways, services) : directOnly(services, ways)
    const usable = isUsable ? ways : others
    publish(services, usable)
    if (areNamed && led !== services) feed.publish(['news'])
    led = services
    if (isUser) report(lostPorts(services, usable, places))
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

  const names: ShownCatalog = { snapshot: () => shown, changes: feed.read }
  return {
    names,
    /** Where each port of a node, by member name, has its own number; for nodes that are called by name. */
    ips: (): ReadonlyMap<string, string> =>
      nodeIps(shown.ways).set(boot.id, address || boot.serf_ip),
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
        await mkdir(FORWARD_DIR, { recursive: true, mode: 0o700 })
        await writeAtomic(CERTIFICATE, forwardCertificate(secret), 0o600)
      }
      hasCertificate = secret !== undefined
      wake.now()
    },
    run: async (): Promise<void> => {
      const onSilent = (places: ReadonlySet<string>): void => {
        silent = places
        wake.now()
      }
      const checking =
        own &&
        checkForwarders({ names, services: () => ofHost?.ways ?? [], onSilent, onProblem, signal })
      await Promise.all([follow(), repeat(), checking])
    },
  }
}

export type NodeForward = ReturnType<typeof createNodeForward>
