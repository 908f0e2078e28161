import type { ProjectsApi } from '../../api/server/projects-api.ts'
import type { Table } from '../../cluster/store/table.ts'
import { observeCluster } from '../../history/observe-cluster.ts'
import { createTimeline } from '../../history/timeline.ts'
import { createFeed } from '../../lib/feed.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import { HostStoreError } from '../../runtime/replicas/host-store.ts'
import {
  applyProject,
  deleteServices,
  rollbackService,
  SchedulerError,
  scaleServices,
} from '../../scheduler/desired-state.ts'
import { updateHostSpec } from '../../scheduler/host-spec.ts'
import { currentNotices, toPlacementView } from '../../scheduler/placement-view.ts'
import { rebalance } from '../../scheduler/rebalance.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import { simulate } from '../../scheduler/simulate.ts'
import { type ClusterView, isSyncing, localTaskStatuses } from '../../scheduler/view.ts'
import {
  checkProjectName,
  parseProjectSpec,
  parseReplicaCounts,
} from '../../spec/service/schema.ts'
import type { TaskStatus } from '../../spec/task/status.ts'
import type { Settings } from '../../spec/types.ts'
import {
  type HostScheduling,
  type HostSchedulingOptions,
  openHostScheduling,
} from '../host/host-scheduling.ts'
import { createServiceNetwork } from '../host/service-network.ts'
import type { LocalEngine } from '../node/local-node.ts'

export type NodeServicesOptions = Omit<HostSchedulingOptions, 'engine' | 'net' | 'onView'> & {
  settings: Settings
  engine: LocalEngine | undefined
  onChildren(children: readonly TaskStatus[]): void
  onProblem(topic: string, problem: string | undefined): void
  /** Ends the node: its services go on, and another one may look after them. */
  stop: AbortSignal
}

/** How long a caller waits for the host to be ready. */
const OPEN_MS = 60_000

/** The services of the cluster, if this node takes any. */
export const createNodeServices = (options: NodeServicesOptions) => {
  const { settings, engine } = options
  const feed = createFeed<'news'>({ limit: 1, instead: 'news' })
  const moments = createTimeline()
  let host: HostScheduling | undefined
  let view: ClusterView | undefined
  let shown: readonly ServiceView[] = []
  let problem: string | undefined

  const onView = (next: ClusterView, services: readonly ServiceView[]): void => {
    view = next
    shown = services
    options.onChildren(localTaskStatuses(next))
    const notices = currentNotices(next, Date.now()).map(({ text }) => text)
    options.onProblem('notices', notices.join('; ') || undefined)
    // What it hears while it wakes has happened long before.
    if (!isSyncing(next)) moments.record(observeCluster(next), Date.now())
    feed.publish(['news'])
  }

  const onProblem = (why: string | undefined): void => {
    problem = why
    options.onProblem('services', why && `no services run here: ${why}`)
  }

  const run = async (own: LocalEngine): Promise<void> => {
    // After a failure all of it is started again, and nothing must run twice.
    const failed = new AbortController()
    const signal = AbortSignal.any([options.signal, options.stop, failed.signal])
    try {
      const opened = await createServiceNetwork({
        ...options,
        engine: own,
        signal,
        onProblem,
      }).open()
      if (!opened) return
      // Not before: a node that is being replaced writes the same files until then.
      host = await openHostScheduling({ ...options, engine: own, net: opened.net, onView, signal })
      await Promise.all([opened.taken, host.run()])
    } finally {
      failed.abort()
    }
  }

  /** `isAwake`: it must also have the records of the other hosts. */
  const open = async (isAwake = false): Promise<{ host: HostScheduling; view: ClusterView }> => {
    const until = performance.now() + OPEN_MS
    for (; performance.now() < until && !options.signal.aborted; await pause(20)) {
      if (host && view && !(isAwake && isSyncing(view))) return { host, view }
    }
    const why = `this host can run no services yet: ${problem ?? 'its node is starting'}`
    throw new HostStoreError('unavailable', why, { retryable: true })
  }

  const change = async (write: (table: Table, view: ClusterView) => void): Promise<void> => {
    const { host, view } = await open(true)
    write(host.table, view)
    host.step()
    await host.table.save()
  }

  const api: ProjectsApi = {
    list: () => shown,
    changes: feed.read,
    up: async (project, services) => {
      const [name, spec] = [checkProjectName(project), parseProjectSpec(services)]
      await change((table, view) => applyProject(table, view, name, spec))
    },
    scale: (project, replicas) =>
      change((table, view) => scaleServices(table, view, project, parseReplicaCounts(replicas))),
    down: (project, only) => change((table, view) => deleteServices(table, view, project, only)),
    rollback: (project, service, version) =>
      change((table, view) => rollbackService(table, view, `${project}/${service}`, version)),
    hosts: async (supposed) => toPlacementView(simulate((await open()).view, supposed), Date.now()),
    moments: moments.list,
    order: (name, given) => change((table, view) => updateHostSpec(table, view, name, given)),
    rebalance: () => change(rebalance),
    engine: async (id, mayHandOn) => {
      const { host, view } = await open()
      if (!mayHandOn && id !== view.self)
        throw new SchedulerError('not-found', 'the request is for another host')
      return host.openEngine(view, id)
    },
  }

  return {
    run: async (): Promise<void> => {
      if (settings.host && engine) await run(engine)
      else if (settings.host) onProblem('its node has no Docker socket')
      await untilAborted(options.signal)
    },
    api: settings.host && engine ? api : undefined,
  }
}

export type NodeServices = ReturnType<typeof createNodeServices>
