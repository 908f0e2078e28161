import type { ProjectsApi } from '../api/server/projects-api.ts'
import type { Catalog } from '../cluster/catalog/catalog.ts'
import { CLOSED_FILTER, OPEN_FILTER, type PeerFilter } from '../cluster/store/filter-table.ts'
import { observeCluster } from '../history/observe-cluster.ts'
import { createTimeline } from '../history/timeline.ts'
import { runTogether } from '../lib/async.ts'
import { createFeed } from '../lib/feed.ts'
import { isInProject } from '../lib/replica-key.ts'
import { pause, pollUntil, untilAborted } from '../lib/time.ts'
import type { ChildRequest } from '../runtime/children/child-control.ts'
import { HostStoreError } from '../runtime/replicas/host-store.ts'
import { SchedulerError } from '../scheduler/desired-state.ts'
import { listHealthWarnings } from '../scheduler/health/host-health.ts'
import { type ClusterState, findRouteTargets } from '../scheduler/state.ts'
import { type ClusterView, isSyncing, localTaskStatuses } from '../scheduler/view.ts'
import type { TaskStatus } from '../spec/task/status.ts'
import { diagnoseCluster } from '../views/diagnosis/cluster-diagnosis.ts'
import type { ClusterProblem } from '../views/diagnosis/problem.ts'
import type { toIngressView } from '../views/ingress-view.ts'
import { currentNotices, toPlacementView } from '../views/placement-view.ts'
import type { ServiceView } from '../views/service-view.ts'
import { controlChild } from './control-child.ts'
import type { HostClock, ProblemReporter } from './environment.ts'
import type { Quarantine } from './identity/quarantine.ts'
import { createProjectActions } from './project-actions.ts'
import type { RunningHost } from './running-host.ts'

/** One run of the host's loops. A new session starts after a failure or a change of identity. */
export type ServicesSession = {
  /** Ends every loop of the session. */
  signal: AbortSignal
  /** Ends the session, and begins the next. */
  reopen(): void
  onView(view: ClusterView, services: readonly ServiceView[]): void
  /** Reports why no service can run here, and undefined once that is resolved. */
  onUnavailable(reason: string | undefined): void
  problems(): readonly ClusterProblem[]
}

export type OpenedHost =
  | { host: RunningHost; loops: readonly (() => Promise<unknown>)[] }
  | { quarantine: Quarantine }

type HostServicesOptions = {
  /** Absent without an engine. Resolves to undefined if the session has ended meanwhile. */
  open: ((session: ServicesSession) => Promise<OpenedHost | undefined>) | undefined
  catalog: Pick<Catalog, 'snapshot'>
  clock: HostClock
  followDepartures(state: ClusterState): void
  onChildren(children: readonly TaskStatus[]): void
  /** The filter of peers may answer differently. */
  onFilterChange(): void
  onProblem: ProblemReporter
  /** Aborts when the node stops. Its replicas keep running, and another node may adopt them. */
  stop: AbortSignal
  signal: AbortSignal
}

/** How long an API call waits for the host to be ready. */
const READY_WAIT = { timeoutMs: 60_000, intervalMs: 20 }
/** How long a node that stops goes on for its router. Docker kills it after 10 s. */
const TUNNEL_WAIT = { timeoutMs: 6_500, intervalMs: 50 }
/** For the peers to fetch the record that has this host's key. */
const LAST_RECORD_MS = 500

/** Runs this node as a host, and provides the projects API. */
export const createHostServices = (options: HostServicesOptions) => {
  const { open, clock, followDepartures } = options
  const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  const timeline = createTimeline()
  let host: RunningHost | undefined
  let view: ClusterView | undefined
  /** Aborts when the host reopens. `host` and `view` are then outdated, until the next view. */
  let viewSession: AbortSignal | undefined
  let serviceViews: readonly ServiceView[] = []
  let problem: string | undefined
  let quarantine: Quarantine | undefined
  /** Loaded with the first route. */
  let viewIngress: typeof toIngressView | undefined
  let loadingIngress: Promise<void> | undefined

  const loadIngress = async (): Promise<void> => {
    viewIngress = (await import('../views/ingress-view.ts')).toIngressView
    feed.publish(['changed'])
  }

  const describe = (current: ClusterView) => {
    const [now, { members }] = [clock.wall(), options.catalog.snapshot()]
    const ingress = host && viewIngress?.(host.table, current, now)
    const placement = {
      ...toPlacementView(current, now, serviceViews),
      ...(ingress && { ingress }),
    }
    const input = { placement, services: serviceViews, members, clock: now }
    // A host that has just started has not heard from the others yet.
    return { ...placement, problems: isSyncing(current) ? [] : diagnoseCluster(input) }
  }
  const problems = () => (view ? describe(view).problems : [])

  const onView = (next: ClusterView, services: readonly ServiceView[]): void => {
    view = next
    serviceViews = services
    if (findRouteTargets(next.state).size > 0) loadingIngress ??= loadIngress()
    options.onChildren(localTaskStatuses(next))
    for (const [topic, text] of listHostWarnings(next, clock.wall())) options.onProblem(topic, text)
    // Changes that arrive during the initial sync happened long ago, so they stay out of the
    // timeline.
    if (!isSyncing(next)) timeline.record(observeCluster(next), clock.wall())
    followDepartures(next.state)
    options.onFilterChange()
    feed.publish(['changed'])
  }

  const onUnavailable = (reason: string | undefined): void => {
    problem = reason
    options.onFilterChange()
    options.onProblem('services', reason && `no services run here: ${reason}`)
  }

  const runQuarantine = async (next: Quarantine): Promise<void> => {
    ;[quarantine, host, view, serviceViews] = [next, undefined, undefined, []]
    options.onChildren([])
    for (const topic of ['notices', 'networks']) options.onProblem(topic, undefined)
    options.onFilterChange()
    feed.publish(['changed'])
    await next.run()
    quarantine = undefined
  }

  const runSession = async (stop: AbortSignal): Promise<void> => {
    const session = new AbortController()
    const end = (): void => {
      // A node that stops keeps its table, and answers from it to the last.
      if (!stop.aborted) session.abort()
    }
    const signal = AbortSignal.any([stop, session.signal])
    try {
      const opened = await open?.({
        signal,
        reopen: end,
        onView: (next, services) => {
          viewSession = session.signal
          onView(next, services)
        },
        onUnavailable,
        problems,
      })
      if (!opened) return
      if ('quarantine' in opened) return await runQuarantine(opened.quarantine)
      host = opened.host
      // The parts were made with the session's signal, so the failure of one has to end the session.
      const close = async (shared: AbortSignal): Promise<void> => {
        await untilAborted(shared)
        end()
        // The next session reads the file, which must have every edit that this one has accepted.
        await opened.host.table.save().catch(() => {
          // The edit's own save has reported that to its caller.
        })
      }
      await runTogether(signal, [close, ...opened.loops])
    } finally {
      end()
    }
  }

  /** The router outlives the node and learns nothing without it, so it first gets a host that is joining. */
  const finishTunnel = async (): Promise<void> => {
    const { signal } = options
    await pollUntil(() => !host?.isTunnelPending(), { ...TUNNEL_WAIT, signal, now: clock.now })
    await pause(LAST_RECORD_MS, signal)
  }
  const stopped = new AbortController()
  void untilAborted(options.stop).then(async () => {
    if (host?.isTunnelPending()) await finishTunnel()
    stopped.abort()
  })

  const awaitHost = async (
    mustBeSynced = false,
  ): Promise<{ host: RunningHost; view: ClusterView }> => {
    const { signal } = options
    const findReady = () => {
      if (signal.aborted) return undefined
      if (quarantine?.isActive()) throw new SchedulerError('conflict', quarantine.reason())
      if (viewSession?.aborted) return undefined
      return host && view && !(mustBeSynced && isSyncing(view)) && { host, view }
    }
    const ready = await pollUntil(findReady, { ...READY_WAIT, signal, now: clock.now })
    if (ready) return ready
    const reason = `this host cannot run services yet: ${problem ?? 'its node is starting'}`
    throw new HostStoreError('unavailable', reason, { retryable: true })
  }

  const actions = createProjectActions({
    awaitHost,
    describe,
    serviceViews: () => serviceViews,
    activeQuarantine: () => (quarantine?.isActive() ? quarantine : undefined),
  })
  const api: ProjectsApi = {
    ...actions,
    hosts: async (whatIf) => {
      const placement = await actions.hosts(whatIf)
      if (viewIngress || !loadingIngress) return placement
      await loadingIngress
      return actions.hosts(whatIf)
    },
    problems,
    list: () => serviceViews,
    changes: feed.read,
    health: () => host?.health(),
    timeline: timeline.list,
  }

  return {
    /** After a failure it rejects only once all loops have ended, so it may be called again. */
    run: async (): Promise<void> => {
      const stop = AbortSignal.any([options.signal, stopped.signal])
      if (open) while (!stop.aborted) await runSession(stop)
      else onUnavailable('its node has no Docker socket')
      await untilAborted(options.signal)
    },
    /** Resolves once the node has been told to stop, and nothing holds up the host. */
    untilStopped: (): Promise<void> => untilAborted(stopped.signal),
    api: open && api,
    /** Whether the child with this name is a replica of the project on this host. */
    isReplicaOf: (project: string, child: string): boolean =>
      Object.entries(view?.state.hosts.get(view.self)?.claims ?? {}).some(
        ([key, { report }]) => isInProject(key, project) && report?.status.name === child,
      ),
    controlChild: (request: ChildRequest) => controlChild(api, request, options.signal, clock.now),
    peerFilter: (): PeerFilter =>
      host?.peerFilter ?? (!problem && !quarantine ? CLOSED_FILTER : OPEN_FILTER),
  }
}

export type HostServices = ReturnType<typeof createHostServices>

/** By topic: what the scheduler adds to the status of this host's node. `clock` is in Unix ms. */
const listHostWarnings = (
  view: ClusterView,
  clock: number,
): [topic: string, warning: string | undefined][] => {
  const host = view.state.hosts.get(view.self)
  return Object.entries({
    notices: currentNotices(view, clock).map(({ text }) => text),
    health: listHealthWarnings(host ?? {}),
    networks: host?.network?.problems ?? [],
  }).map(([topic, texts]) => [topic, texts.join('; ') || undefined])
}
