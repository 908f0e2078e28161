import type { ProjectsApi } from '../../api/server/projects-api.ts'
import type { Table } from '../../cluster/store/table.ts'
import { observeCluster } from '../../history/observe-cluster.ts'
import { createTimeline } from '../../history/timeline.ts'
import { createFeed } from '../../lib/feed.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import { HostStoreError } from '../../runtime/replicas/host-store.ts'
import { networksToLayOut } from '../../scheduler/addresses/plan-edits.ts'
import {
  applyProject,
  deleteServices,
  refreshServiceFiles,
  rollbackService,
  SchedulerError,
  scaleServices,
} from '../../scheduler/desired-state.ts'
import { isRemovedHost, REMOVED_HOST_MESSAGE } from '../../scheduler/host-removal.ts'
import { updateHostSpec } from '../../scheduler/host-spec.ts'
import { recordDeployedImages } from '../../scheduler/images/deployed-images.ts'
import { placeOneOff } from '../../scheduler/place-one-off.ts'
import { toPlacementView } from '../../scheduler/placement-view.ts'
import { rebalance } from '../../scheduler/rebalance.ts'
import { toReleaseViews } from '../../scheduler/releases/release-view.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import { simulate } from '../../scheduler/simulate.ts'
import { hostName } from '../../scheduler/state.ts'
import { type ClusterView, isSyncing, localTaskStatuses } from '../../scheduler/view.ts'
import {
  acceptRestoredVolumes,
  findRestoredVolumes,
  forgetVolumes,
} from '../../scheduler/volumes/volume-edits.ts'
import {
  checkProjectName,
  parseProjectSpec,
  parseReplicaCounts,
  parseServiceSpec,
} from '../../spec/service/schema.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { Settings } from '../../spec/types.ts'
import { createDepartures, type DepartureActions } from '../host/departures.ts'
import {
  type HostScheduling,
  type HostSchedulingOptions,
  openHostScheduling,
} from '../host/host-scheduling.ts'
import { listHostWarnings } from '../host/host-warnings.ts'
import { openHostIdentity } from '../host/identity/open-identity.ts'
import { createStandby, type Standby } from '../host/identity/standby.ts'
import { CLOSED_SCREEN, OPEN_SCREEN, type PeerScreen } from '../host/peer-screen.ts'
import { createServiceNetwork } from '../host/service-network.ts'
import type { LocalEngine } from '../node/local-node.ts'

type NodeServicesOptions = Omit<
  HostSchedulingOptions,
  'engine' | 'net' | 'onView' | 'reopen' | 'identity'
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

/** Runs this node as a host, if it is one, and provides the projects API. */
export const createNodeServices = (options: NodeServicesOptions) => {
  const { settings, engine } = options
  const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  const timeline = createTimeline()
  const followDepartures = createDepartures({ ...options, ...options.departures })
  let host: HostScheduling | undefined
  let view: ClusterView | undefined
  let serviceViews: readonly ServiceView[] = []
  let problem: string | undefined
  let standby: Standby | undefined

  const onView = (next: ClusterView, services: readonly ServiceView[]): void => {
    view = next
    serviceViews = services
    options.onChildren(localTaskStatuses(next))
    for (const [topic, text] of listHostWarnings(next, Date.now())) options.onProblem(topic, text)
    // Changes that arrive during the initial sync happened long ago, so they stay out of the
    // timeline.
    if (!isSyncing(next)) timeline.record(observeCluster(next), Date.now())
    followDepartures(next.state)
    options.records.onScreenChange()
    feed.publish(['changed'])
  }

  const onProblem = (reason: string | undefined): void => {
    problem = reason
    options.records.onScreenChange()
    options.onProblem('services', reason && `no services run here: ${reason}`)
  }

  const standBy = async (next: Standby): Promise<void> => {
    ;[standby, host, view, serviceViews] = [next, undefined, undefined, []]
    options.onChildren([])
    for (const topic of ['notices', 'networks']) options.onProblem(topic, undefined)
    options.records.onScreenChange()
    feed.publish(['changed'])
    await next.run()
    standby = undefined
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
        await standBy(createStandby({ ...common, identity }))
      } else {
        host = await openHostScheduling({ ...common, identity, net: opened.net, onView })
        await Promise.all([opened.routesSet, host.run()])
      }
      return cleanup.signal.aborted
    } finally {
      cleanup.abort()
    }
  }

  /** With `mustBeSynced`, also waits until this host has the records of the other hosts. */
  const awaitHost = async (
    mustBeSynced = false,
  ): Promise<{ host: HostScheduling; view: ClusterView }> => {
    const until = performance.now() + READY_TIMEOUT_MS
    for (; performance.now() < until && !options.signal.aborted; await pause(20)) {
      if (standby?.isActive()) throw new SchedulerError('conflict', standby.reason())
      if (host && view && !(mustBeSynced && isSyncing(view))) return { host, view }
    }
    const reason = `this host cannot run services yet: ${problem ?? 'its node is starting'}`
    throw new HostStoreError('unavailable', reason, { retryable: true })
  }

  const awaitEditableHost = async (): ReturnType<typeof awaitHost> => {
    const { host, view } = await awaitHost(true)
    if (isRemovedHost(view.state, view.self))
      throw new SchedulerError('conflict', REMOVED_HOST_MESSAGE)
    return { host, view }
  }

  const updateState = async <Result>(
    write: (table: Table, view: ClusterView) => Result,
  ): Promise<Result> => {
    const { host, view } = await awaitEditableHost()
    const result = write(host.table, view)
    host.step()
    await host.table.save()
    return result
  }

  /** A new subnet must not collide with a route that this host has gained. */
  const learnRoutes = async (specs: readonly ServiceSpec[]): Promise<void> => {
    const { host, view } = await awaitHost(true)
    const networks = networksToLayOut(specs, view.state)
    if (networks.length === 0) return
    await host.refreshRoutes(networks)
    host.step()
  }

  /** This is an edit of its own, so that the jobs of the `up` are bound with the volumes back. */
  const acceptVolumes = async (project: string): Promise<void> => {
    const { view } = await awaitHost(true)
    if (findRestoredVolumes(view, project).length === 0) return
    await updateState((table, current) => acceptRestoredVolumes(table, current, project))
  }

  const api: ProjectsApi = {
    list: () => serviceViews,
    changes: feed.read,
    up: async (project, services, update) => {
      const [name, spec] = [checkProjectName(project), parseProjectSpec(services)]
      await learnRoutes(Object.values(spec.services))
      await acceptVolumes(name)
      return updateState((table, view) => {
        const releases = applyProject(table, view, name, spec, update)
        recordDeployedImages(table, view, name, spec)
        return releases
      })
    },
    preview: async (project, { services, replicas = {}, ...request }) => {
      const [name, spec] = [checkProjectName(project), parseProjectSpec(services)]
      const counts = parseReplicaCounts(replicas)
      const { previewProject } = await import('../../scheduler/releases/preview.ts')
      const { host, view } = await awaitEditableHost()
      return previewProject(host.table, view, name, spec, { ...request, replicas: counts })
    },
    place: async (project, { service, spec, uses_local_path: usesLocalPath = false }) => {
      const serviceKey = `${checkProjectName(project)}/${service}`
      const request = { serviceKey, spec: parseServiceSpec(service, spec), usesLocalPath }
      const { view } = await awaitHost(true)
      const id = placeOneOff(view, request)
      return { id, name: hostName(view.state, id), is_local: id === view.self }
    },
    reserve: async (project, { service, spec, name, use_aliases: usesAliases = false }) => {
      const request = { project: checkProjectName(project), service, name, usesAliases }
      const parsed = parseServiceSpec(service, spec)
      await learnRoutes([parsed])
      const { host, view } = await awaitHost(true)
      return host.reserveOneOff(view, { ...request, spec: parsed })
    },
    scale: (project, replicas) =>
      updateState((table, view) =>
        scaleServices(table, view, project, parseReplicaCounts(replicas)),
      ),
    down: (project, only) =>
      updateState((table, view) => deleteServices(table, view, project, only)),
    refreshFiles: (project, { service, files }) =>
      updateState((table, view) =>
        refreshServiceFiles(table, view, `${project}/${service}`, files),
      ),
    rollback: (project, { service, ...request }) =>
      updateState((table, view) => rollbackService(table, view, `${project}/${service}`, request)),
    releases: async (filter) =>
      toReleaseViews((await awaitHost(true)).view.state, serviceViews, filter),
    controlReplicas: async (project, { replicas, after_dependencies, ...rest }) => {
      const request = { ...rest, awaitsDependencies: after_dependencies }
      const keys = replicas.map(({ service, number }) => `${project}/${service}/${number}`)
      const { host, view } = await awaitHost()
      const unknown = keys.find((key) => !view.slots.some((slot) => slot.key === key))
      if (unknown) throw new SchedulerError('not-found', `there is no replica ${unknown}`)
      await Promise.all(keys.map((key) => host.requestReplica({ ...request, key })))
      if (request.action === 'remove' && request.volumes) {
        forgetVolumes(
          host.table,
          (await awaitHost()).view,
          ({ service, anonymous, ...volume }) =>
            volume.host === view.self && keys.includes(`${service}/${anonymous?.number}`),
        )
      }
      // The client reads the new state next.
      host.step()
    },
    hosts: async (hypothesis) => {
      try {
        return toPlacementView(
          simulate((await awaitHost()).view, hypothesis),
          Date.now(),
          serviceViews,
        )
      } catch (error) {
        if (standby?.isActive()) return standby.placement()
        throw error
      }
    },
    health: () => host?.health(),
    timeline: timeline.list,
    updateHost: (name, changes) =>
      standby?.isActive()
        ? standby.decide(name, changes)
        : updateState((table, view) => updateHostSpec(table, view, name, changes)),
    forgetVolumes: (volumes) =>
      updateState((table, view) =>
        forgetVolumes(table, view, ({ host, name }) =>
          volumes.some((each) => each.host === host && each.name === name),
        ),
      ),
    rebalance: () => updateState(rebalance),
    images: async () => (await awaitHost(true)).host.images,
    engine: async (id, mayForward) => {
      const { host, view } = await awaitHost()
      if (!mayForward && id !== view.self)
        throw new SchedulerError('not-found', 'the request is for another host')
      return host.openEngine(view, id)
    },
  }

  return {
    run: async (): Promise<void> => {
      if (settings.host && engine) while (await run(engine));
      else if (settings.host) onProblem('its node has no Docker socket')
      await untilAborted(options.signal)
    },
    api: settings.host && engine ? api : undefined,
    screen: (): PeerScreen =>
      host?.screen ?? (settings.host && !problem && !standby ? CLOSED_SCREEN : OPEN_SCREEN),
  }
}

export type NodeServices = ReturnType<typeof createNodeServices>
