import { isDeepStrictEqual } from 'node:util'
import type { Catalog } from '../catalog/catalog.ts'
import type { Settings } from '../config/types.ts'
import { describeError } from '../lib/errors.ts'
import type { Logger } from '../lib/log.ts'
import { steadyNow } from '../lib/steady-now.ts'
import { tcpAnswers } from '../lib/tcp-answers.ts'
import { waker } from '../lib/waker.ts'
import type { Probes } from '../peer/probes.ts'
import { createDecider } from '../placement/decider.ts'
import { elsewhere } from '../placement/elsewhere.ts'
import type { Local } from '../placement/own-claims.ts'
import { ownShare } from '../placement/own-share.ts'
import { type ShownService, shownServices, withoutNews } from '../placement/shown.ts'
import type { View } from '../placement/view.ts'
import { ringOn } from '../reach/ring-on.ts'
import { openTable } from '../records/table-file.ts'
import type { HostNet } from '../replicas/addresses.ts'
import { copiesOf } from '../replicas/copies.ts'
import { engineDownUntil } from '../replicas/engine-down.ts'
import { openPorts, withOpenPorts } from '../replicas/open-ports.ts'
import { NETWORK } from '../replicas/replica-container.ts'
import type { Projects } from '../replicas/share.ts'
import type { Sight } from '../replicas/sight.ts'
import { openStore } from '../replicas/store.ts'
import { superviseReplicas } from '../replicas/supervise-replicas.ts'
import type { Boot } from './boot.ts'
import { usedAddresses } from './forward-service.ts'
import { createHostEngines } from './host-engines.ts'
import { fixedFacts, localContainers, portFacts, seenMembers, WORK } from './host-facts.ts'
import { createHostNames } from './host-names.ts'
import type { NodeForward } from './node-forward.ts'
import type { NodeRecords } from './node-records.ts'
import { type OwnEngine, usualLogs } from './own-node.ts'
import { SERVICE_ENDS_FILE, SERVICES_FILE, WORK_FILE } from './paths.ts'
import type { PeerChannel } from './peer-channel.ts'

export type HostWorkOptions = {
  settings: Pick<Settings, 'drain' | 'peers' | 'token'>
  boot: Boot
  engine: OwnEngine
  net: HostNet
  catalog: Catalog
  probes: Probes
  channel: Pick<PeerChannel, 'tunnel'>
  records: Pick<NodeRecords, 'share' | 'silence'>
  /** Where the names of other nodes lead, and who carries connections to services. */
  forward: Pick<NodeForward, 'names' | 'serveServices'>
  onView(view: View, services: readonly ShownService[]): void
  log: Logger
  signal: AbortSignal
}

const LOOK_MS = 60_000

/** Connects the records, the rule of placement, the containers of this host and their names. */
export const openHostWork = async (options: HostWorkOptions) => {
  const { settings, boot, engine, net, catalog, probes, forward, log, signal } = options
  const { docker, inspect, socketPath } = engine
  const store = await openStore(SERVICES_FILE)
  // The network outlives a node without a volume, and no cloned machine has it.
  const self = store.current().id ?? (await docker.inspectNetwork(NETWORK)).Id.slice(0, 12)
  const [table, fixed] = await Promise.all([
    openTable(WORK_FILE, self),
    fixedFacts(docker, boot),
    store.change({ id: self }),
  ])
  const hasPeer = settings.peers.length > 0 || settings.token !== undefined
  const decide = createDecider({ self, table, hasPeer })
  const engines = createHostEngines({ ...options, socketPath })
  const onError = (error: unknown) =>
    log.warn({ error: describeError(error) }, 'could not save the names of services')
  const names = createHostNames({ net, store, forward, onError })
  const wake = waker()
  let found: { containers: Local['containers']; data: readonly string[] } | undefined
  let sight: Sight | undefined
  let view: View | undefined
  let projects: Projects = {}

  /** Decides anew; gives the time at which that is needed again. */
  const step = (): number => {
    if (!found) return Number.POSITIVE_INFINITY
    const { members } = catalog.snapshot()
    const ports = portFacts(openPorts(projects, sight))
    const decided = decide({
      facts: { ...fixed, data: found.data, fetching: sight?.fetching ?? [], ports },
      local: { containers: found.containers, copies: sight && copiesOf(sight) },
      members: seenMembers(members, probes),
      now: steadyNow(),
      clock: Date.now(),
    })
    view = decided.view
    const share = ownShare(view)
    const addresses = new Map(
      members.flatMap(({ id, addr, refused }) => (refused ? [] : [[id, addr] as const])),
    )
    names.lead(share, sight, elsewhere(view, addresses))
    const next = withOpenPorts(share, { image: inspect.Config.Image, addressOf: names.addressOf })
    if (!isDeepStrictEqual(next, projects)) replicas.wake()
    projects = next
    const services = shownServices(view, openPorts(projects, sight))
    const silence = options.records.silence(WORK)
    if (sight) options.onView(view, silence ? withoutNews(services, silence) : services)
    return decided.wakeAt
  }

  const replicas = superviseReplicas({
    docker,
    own: inspect,
    dns: net.node,
    gateway: net.gateway,
    log,
    signal,
    drainMs: settings.drain,
    endsFile: SERVICE_ENDS_FILE,
    answers: tcpAnswers,
    usedAddresses,
    engineDownUntil: engineDownUntil(inspect),
    logConfig: () => usualLogs(inspect),
    others: () => (view ? engines.others(view) : []),
    projects: (containers, data) => {
      const before = found
      found = { containers: localContainers(containers), data }
      if (!isDeepStrictEqual(found, before)) step()
      return projects
    },
    onSight: (next) => {
      sight = next
      wake.now()
    },
  })

  const repeat = async (): Promise<void> => {
    while (!signal.aborted)
      await wake.next(Math.max(1, Math.min(LOOK_MS, step() - steadyNow())), signal)
  }
  const follow = async (source: { changes(signal: AbortSignal): AsyncIterable<unknown> }) => {
    for await (const _ of source.changes(signal)) wake.now()
  }
  const run = async (): Promise<void> => {
    const following = [table, catalog, probes, forward.names].map(follow)
    await Promise.all([
      replicas.run(),
      ringOn({ docker, event: 'volume', wake: { now: replicas.onVolume }, log, signal }),
      repeat(),
      options.records.share(WORK, table, self, signal),
      ...following,
    ])
  }
  return { table, step, run, openEngine: engines.open }
}

export type HostWork = Awaited<ReturnType<typeof openHostWork>>
