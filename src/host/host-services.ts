import {
  type HostScheduling,
  type HostSchedulingOptions,
  openHostScheduling,
} from '../agent/host/host-scheduling.ts'
import { createServiceNetwork } from '../agent/host/service-network.ts'
import type { LocalEngine } from '../agent/node/local-node.ts'
import type { ProjectsApi } from '../api/server/projects-api.ts'
import { CLOSED_FILTER, OPEN_FILTER, type PeerFilter } from '../cluster/store/filter-table.ts'
import { observeCluster } from '../history/observe-cluster.ts'
import { createTimeline } from '../history/timeline.ts'
import { createFeed } from '../lib/feed.ts'
import { isInProject } from '../lib/replica-key.ts'
import { pause, untilAborted } from '../lib/time.ts'
import { HostStoreError } from '../runtime/replicas/host-store.ts'
import { SchedulerError } from '../scheduler/desired-state.ts'
import { type ClusterView, isSyncing, localTaskStatuses } from '../scheduler/view.ts'
import type { TaskStatus } from '../spec/task/status.ts'
import type { Settings } from '../spec/types.ts'
import { diagnoseCluster } from '../views/diagnosis/cluster-diagnosis.ts'
import { toPlacementView } from '../views/placement-view.ts'
import type { ServiceView } from '../views/service-view.ts'
import { createDepartures, type DepartureActions } from './departures.ts'
import { listHostWarnings } from './host-warnings.ts'
import { openHostIdentity } from './identity/open-identity.ts'
import { createQuarantine, type Quarantine } from './identity/quarantine.ts'
import { createProjectActions } from './project-actions.ts'

export type HostServicesOptions = Omit<
  HostSchedulingOptions,
  'engine' | 'net' | 'onView' | 'reopen' | 'identity' | 'problems'
> & {
  settings: Settings
  engine: LocalEngine | undefined
  departures: DepartureActions
  onChildren(children: readonly TaskStatus[]): void
  /** Aborts when the node stops. Its replicas keep running, and another node may adopt them. */
  stop: AbortSignal
}

/** How long an API call waits for the host to be ready. */
const READY_TIMEOUT_MS = 60_000

/** Runs this node as a host, and provides the projects API. */
export const createHostServices = (options: HostServicesOptions) => {
  const { engine } = options
  const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  const timeline = createTimeline()
  const followDepartures = createDepartures({ ...options, ...options.departures })
  let host: HostScheduling | undefined
  let view: ClusterView | undefined
  let serviceViews: readonly ServiceView[] = []
  let problem: string | undefined
  let quarantine: Quarantine | undefined

  const describe = (current: ClusterView) => {
    const [clock, { members }] = [Date.now(), options.catalog.snapshot()]
    const placement = toPlacementView(current, clock, serviceViews)
    const input = { placement, services: serviceViews, members, clock }
    // A host that has just started has not heard from the others yet.
    return { ...placement, problems: isSyncing(current) ? [] : diagnoseCluster(input) }
  }
  const problems = () => (view ? describe(view).problems : [])

  const onView = (next: ClusterView, services: readonly ServiceView[]): void => {
    view = next
    serviceViews = services
    options.onChildren(localTaskStatuses(next))
    for (const [topic, text] of listHostWarnings(next, Date.now())) options.onProblem(topic, text)
    // Changes that arrive during the initial sync happened long ago, so they stay out of the
    // timeline.
    if (!isSyncing(next)) timeline.record(observeCluster(next), Date.now())
    followDepartures(next.state)
    options.records.onFilterChange()
    feed.publish(['changed'])
  }

  const onProblem = (reason: string | undefined): void => {
    problem = reason
    options.records.onFilterChange()
    options.onProblem('services', reason && `no services run here: ${reason}`)
  }

  const runQuarantine = async (next: Quarantine): Promise<void> => {
    ;[quarantine, host, view, serviceViews] = [next, undefined, undefined, []]
    options.onChildren([])
    for (const topic of ['notices', 'networks']) options.onProblem(topic, undefined)
    options.records.onFilterChange()
    feed.publish(['changed'])
    await next.run()
    quarantine = undefined
  }

  /** Resolves to true if the host has asked to be opened again. */
  const run = async (localEngine: LocalEngine): Promise<boolean> => {
    // After a failure the caller starts everything again, so nothing may be left running.
    const cleanup = new AbortController()
    const signal = AbortSignal.any([options.signal, options.stop, cleanup.signal])
    try {
      const opened = await createServiceNetwork({
        ...options,
        engine: localEngine,
        signal,
        onProblem,
      }).open()
      if (!opened) return false
      // Only now: until the network is ours, a node that is being replaced still writes the same
      // files.
      const common = { ...options, engine: localEngine, reopen: () => cleanup.abort(), signal }
      const identity = await openHostIdentity(common)
      if (identity.store.current().standing === 'clone') {
        await runQuarantine(createQuarantine({ ...common, identity }))
      } else {
        host = await openHostScheduling({ ...common, identity, net: opened.net, onView, problems })
        await Promise.all([opened.routesSet, host.run()])
      }
      return cleanup.signal.aborted
    } finally {
      cleanup.abort()
    }
  }

  const awaitHost = async (
    mustBeSynced = false,
  ): Promise<{ host: HostScheduling; view: ClusterView }> => {
    const until = performance.now() + READY_TIMEOUT_MS
    for (; performance.now() < until && !options.signal.aborted; await pause(20)) {
      if (quarantine?.isActive()) throw new SchedulerError('conflict', quarantine.reason())
      if (host && view && !(mustBeSynced && isSyncing(view))) return { host, view }
    }
    const reason = `this host cannot run services yet: ${problem ?? 'its node is starting'}`
    throw new HostStoreError('unavailable', reason, { retryable: true })
  }

  const api: ProjectsApi = {
    ...createProjectActions({
      awaitHost,
      describe,
      serviceViews: () => serviceViews,
      activeQuarantine: () => (quarantine?.isActive() ? quarantine : undefined),
    }),
    problems,
    list: () => serviceViews,
    changes: feed.read,
    health: () => host?.health(),
    timeline: timeline.list,
  }

  return {
    run: async (): Promise<void> => {
      if (engine) while (await run(engine));
      else onProblem('its node has no Docker socket')
      await untilAborted(options.signal)
    },
    api: engine && api,
    /** Whether the child with this name is a replica of the project on this host. */
    isReplicaOf: (project: string, child: string): boolean =>
      Object.entries(view?.state.hosts.get(view.self)?.claims ?? {}).some(
        ([key, { report }]) => isInProject(key, project) && report?.status.name === child,
      ),
    screen: (): PeerFilter =>
      host?.screen ?? (!problem && !quarantine ? CLOSED_FILTER : OPEN_FILTER),
  }
}

export type HostServices = ReturnType<typeof createHostServices>
