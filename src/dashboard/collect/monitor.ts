import type { Member } from '../../api/client/api-types.ts'
import { createWaker } from '../../lib/async.ts'
import { createFeed } from '../../lib/feed.ts'
import { pause } from '../../lib/time.ts'
import { emptyClusterData, hostToQuery, isAlive } from '../cluster-data.ts'
import { type ClusterLink, DashboardError, type HostAccess, type NodeLinks } from '../link.ts'
import { buildModel, type DashboardModel } from '../model/model.ts'
import { toRootCause } from '../plain-text.ts'
import type { DashboardItem, DashboardUpdate } from '../protocol.ts'
import { collect } from './collect.ts'
import { maintainLink } from './maintain-link.ts'
import { childController } from './watch.ts'

/** The responses about one change arrive within this time, and lead to one rebuild of the model. */
const DEBOUNCE_MS = 100
const MAX_THROTTLE_MS = 400
/** Collection continues this long after the last viewer leaves, in case the page is reloading. */
const LINGER_MS = 3_000
const IDLE_MS = 10_000

/** Holds the dashboard's current model. Nodes are queried only while there is a viewer. */
export const createClusterMonitor = (links: NodeLinks, signal: AbortSignal) => {
  const data = emptyClusterData()
  const feed = createFeed<'changed'>({ limit: 1, overflowItem: 'changed' })
  let model: DashboardModel | undefined
  let link: ClusterLink | undefined
  let lost: DashboardUpdate['lost']
  let viewers = 0
  let running: AbortController | undefined

  const use = async (next: ClusterLink, until: AbortSignal): Promise<void> => {
    const wake = createWaker()
    const stale = new Set<unknown>([
      undefined,
      data.members,
      data.hosts,
      data.services,
      ...data.nodes.values(),
    ])
    /** Partial responses, or those of an earlier link, could make the cluster look healthy. */
    const isComplete = (): boolean => {
      const hostData = hostToQuery(data) && !data.servicesProblem ? [data.hosts, data.services] : []
      return ![data.members, data.nodes.get(data.self), ...hostData].some((response) =>
        stale.has(response),
      )
    }
    link = next
    const rebuildLoop = async (): Promise<void> => {
      for (;;) {
        await wake.next(IDLE_MS, until)
        await pause(DEBOUNCE_MS, until)
        if (until.aborted) return
        if (!isComplete()) continue
        const startedAt = performance.now()
        model = buildModel(data, Date.now(), links.machine)
        lost = undefined
        feed.publish(['changed'])
        // A large cluster changes all the time, and the browser needs CPU too.
        await pause(Math.min(MAX_THROTTLE_MS, 10 * (performance.now() - startedAt)), until)
      }
    }
    await Promise.all([rebuildLoop(), collect({ link, data, onChange: wake.now, signal: until })])
  }

  const onLost = (reason: string): void => {
    link = undefined
    lost = toRootCause(reason)
    feed.publish(['changed'])
  }

  const removeViewer = async (): Promise<void> => {
    await pause(LINGER_MS, signal)
    if (--viewers > 0) return
    running?.abort()
    running = model = link = lost = undefined
  }

  return {
    links,
    data,
    current: () => ({ model, lost }),
    /** Registers a viewer until `until` aborts, and yields at each change. */
    subscribe: (until: AbortSignal): AsyncIterable<unknown> => {
      until.throwIfAborted()
      viewers++
      until.addEventListener('abort', removeViewer, { once: true })
      if (!running) {
        running = childController(signal)
        void maintainLink({ links, data, use, onLost, signal: running.signal })
      }
      return feed.read(until)
    },
    // The rest throw DashboardError.
    operate: (until: AbortSignal): Promise<HostAccess> => {
      const host = hostToQuery(data)
      if (host) return links.operate(host, until)
      throw new DashboardError('conflict', 'no host is reachable')
    },
    link: (): ClusterLink => {
      if (link) return link
      throw new DashboardError('no-answer', 'no node is reachable')
    },
    item: (id: string): DashboardItem => {
      const item = model?.items.get(id)
      if (item) return item
      throw new DashboardError('not-found', 'this item is no longer in the cluster')
    },
    sourceMember: ({ source, name }: DashboardItem): Member => {
      const member = data.members.find(
        (candidate) => candidate.id === source?.member && isAlive(candidate),
      )
      if (member) return member
      throw new DashboardError('conflict', `${name} is not on a reachable host`)
    },
  }
}

export type ClusterMonitor = ReturnType<typeof createClusterMonitor>
