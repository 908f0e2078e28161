import type { EventRecord, Member, Members, Services } from '../../api/client/api-types.ts'
import { MAX_TIMELINE_ENTRIES, type TimelineEntry } from '../../history/timeline.ts'
import { describeError } from '../../lib/errors.ts'
import type { Is } from '../../lib/is.ts'
import type { PlacementView } from '../../scheduler/placement-view.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import { type ClusterData, hostMembers, hostToQuery, startTimeMs } from '../cluster-data.ts'
import { fetchJson } from '../link.ts'
import { parseChildEvent } from '../model/event-timeline.ts'
import { collectNodeStatuses } from './node-statuses.ts'
import { isEvents, isHosts, isMembers, isMoments, isServices, isServing } from './schemas.ts'
import { type CollectContext, forEachMember, watch } from './watch.ts'

type Moments = { moments: readonly TimelineEntry[] }

/** What a host has seen, and before its own start what the oldest one has. */
const gatherMoments = async (of: Member, gathering: CollectContext): Promise<void> => {
  const { link, known, onChange, signal } = gathering
  let [earlier, own] = [known.moments, [] as readonly TimelineEntry[]]
  const merge = (): void => {
    const start = Math.min(startTimeMs(of), ...own.slice(0, 1).map(({ time }) => Date.parse(time)))
    known.moments = [...earlier.filter(({ time }) => Date.parse(time) < start), ...own].slice(
      -MAX_TIMELINE_ENTRIES,
    )
  }
  const watching = watch<Moments>(gathering, '/moments', isMoments, {
    of,
    take: ({ moments }) => {
      own = moments
      merge()
    },
  })
  const [oldest = of] = hostMembers(known)
  // Without its answer the line of time is only shorter.
  const found =
    oldest.id !== of.id &&
    (await fetchJson<Moments>(link, '/moments', isMoments, { of: oldest, signal }).catch(
      () => undefined,
    ))
  if (found) {
    earlier = found.moments
    merge()
    onChange()
  }
  await watching
}

const gatherWork = (of: Member, gathering: CollectContext) => {
  const { known } = gathering
  const problems = new Map<string, string>()
  const follow = <T>(path: string, is: Is, partOf: (value: T) => Partial<ClusterData>) =>
    watch<T>(gathering, path, is, {
      of,
      take: (value) => {
        problems.delete(path)
        Object.assign(known, partOf(value), { workProblem: [...problems.values()][0] })
      },
      onError: (error) => {
        known.workProblem = describeError(error)
        problems.set(path, known.workProblem)
      },
    })
  return Promise.all([
    follow<PlacementView>('/hosts', isHosts, (hosts) => ({ hosts })),
    follow<{ services: ServiceView[] }>('/projects', isServices, ({ services }) => ({ services })),
    gatherMoments(of, gathering),
  ])
}

/** Keeps all that is known up to date over one link, until the signal aborts. Rejects if it gives no members. */
export const collect = async (given: CollectContext): Promise<void> => {
  const { known } = given
  const onChange = (): void => {
    const host = hostToQuery(known)
    if (!host)
      Object.assign(known, { hosts: undefined, services: undefined, workProblem: undefined })
    followWork(host ? [host] : [])
    given.onChange()
  }
  const gathering = { ...given, onChange }
  const followWork = forEachMember(given, gatherWork)
  const nodes = collectNodeStatuses(gathering)
  let events: readonly EventRecord[] = []
  await Promise.all([
    nodes.run(),
    watch<Members>(gathering, '/members', isMembers, {
      take: ({ self, members }) => {
        Object.assign(known, { self, members })
        nodes.onMembers()
      },
      onError: (error) => {
        throw error
      },
    }),
    watch<Services>(given, '/services', isServing, {
      take: ({ services }) => {
        known.serving = services
      },
    }),
    watch<{ events: EventRecord[] }>(given, '/events', isEvents, {
      take: ({ events: news }) => {
        for (const one of news) nodes.askSoon(parseChildEvent(one)?.node ?? '')
        events = [...events, ...news].slice(-MAX_TIMELINE_ENTRIES)
        known.events = events
      },
      // The next answer has them all again.
      onError: () => {
        events = []
      },
    }),
  ])
}
