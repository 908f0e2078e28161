import type { Member } from '../../api/client/api-types.ts'
import { createWaker } from '../../lib/async.ts'
import { createFeed } from '../../lib/feed.ts'
import { pause } from '../../lib/time.ts'
import { emptyClusterData, hostToQuery, isAlive } from '../cluster-data.ts'
import { DashboardError, type NodeLink, type NodeLinks } from '../link.ts'
import { buildModel, type DashboardModel } from '../model/model.ts'
import type { DashboardItem, DashboardUpdate } from '../protocol.ts'
import { collect } from './collect.ts'
import { maintainLink } from './maintain-link.ts'
import { childController } from './watch.ts'

/** Answers about one change come within this time, and make one picture. */
const SETTLE_MS = 100
const MOST_REST_MS = 400
/** For a page that is reloaded. */
const LINGER_MS = 3_000
const IDLE_MS = 10_000

/** The cluster as the page shows it. Nodes are asked only while somebody looks. */
export const createClusterMonitor = (links: NodeLinks, signal: AbortSignal) => {
  const known = emptyClusterData()
  const feed = createFeed<'news'>({ limit: 1, instead: 'news' })
  let picture: DashboardModel | undefined
  let link: NodeLink | undefined
  let lost: DashboardUpdate['lost']
  let viewers = 0
  let running: AbortController | undefined

  const use = async (next: NodeLink, until: AbortSignal): Promise<void> => {
    const wake = createWaker()
    const old = new Set<unknown>([
      undefined,
      known.members,
      known.hosts,
      known.services,
      ...known.nodes.values(),
    ])
    /** Half of the answers, or those of an earlier link, might look as if all were well. */
    const isWhole = (): boolean => {
      const work = hostToQuery(known) && !known.workProblem ? [known.hosts, known.services] : []
      return ![known.members, known.nodes.get(known.self), ...work].some((one) => old.has(one))
    }
    link = next
    const draw = async (): Promise<void> => {
      for (;;) {
        await wake.next(IDLE_MS, until)
        await pause(SETTLE_MS, until)
        if (until.aborted) return
        if (!isWhole()) continue
        const began = performance.now()
        picture = buildModel(known, Date.now(), links.machine)
        lost = undefined
        feed.publish(['news'])
        // A large cluster always has news, and the browser needs the processor, too.
        await pause(Math.min(MOST_REST_MS, 10 * (performance.now() - began)), until)
      }
    }
    await Promise.all([draw(), collect({ link, known, onChange: wake.now, signal: until })])
  }

  const onLost = (reason: string): void => {
    link = undefined
    lost = reason
    feed.publish(['news'])
  }

  const leave = async (): Promise<void> => {
    await pause(LINGER_MS, signal)
    if (--viewers > 0) return
    running?.abort()
    running = picture = link = lost = undefined
  }

  return {
    links,
    known,
    now: () => ({ picture, lost }),
    /** Somebody looks until `until` aborts; gives an item at each change. */
    look: (until: AbortSignal): AsyncIterable<unknown> => {
      until.throwIfAborted()
      viewers++
      until.addEventListener('abort', leave, { once: true })
      if (!running) {
        running = childController(signal)
        void maintainLink({ links, known, use, onLost, signal: running.signal })
      }
      return feed.read(until)
    },
    /** These three throw PageError. */
    link: (): NodeLink => {
      if (link) return link
      throw new DashboardError('no-answer', 'no node answers')
    },
    item: (id: string): DashboardItem => {
      const found = picture?.items.get(id)
      if (found) return found
      throw new DashboardError('not-found', 'this is no longer in the cluster')
    },
    memberOf: ({ source, name }: DashboardItem): Member => {
      const found = known.members.find((one) => one.id === source?.member && isAlive(one))
      if (found) return found
      throw new DashboardError('conflict', `${name} is on no host that answers`)
    },
  }
}

export type ClusterMonitor = ReturnType<typeof createClusterMonitor>
