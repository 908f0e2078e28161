// Keeps `ClusterData` up to date by watching the HTTP API of the nodes over one link.

import type { EventRecord, Member } from '../../api/client/api-types.ts'
import type { GetRoutes, WatchRoutes } from '../../connect/api/routes.ts'
import { MAX_TIMELINE_ENTRIES, type TimelineEntry } from '../../history/timeline.ts'
import { describeError } from '../../lib/errors.ts'
import { type ClusterData, hostMembers, hostToQuery, startTimeMs } from '../cluster-data.ts'
import { connectMember } from '../link.ts'
import { parseChildEvent } from '../model/event-timeline.ts'
import { collectMachines } from './machines.ts'
import { collectNodeStatuses } from './node-statuses.ts'
import { type CollectContext, forEachMember, watch } from './watch.ts'

/** Follows a host's timeline, and takes what happened before its start from the oldest host. */
const collectTimeline = async (target: Member, context: CollectContext): Promise<void> => {
  const { link, data, onChange, signal } = context
  let [earlier, recent] = [data.timeline, [] as readonly TimelineEntry[]]
  const merge = (): void => {
    const start = Math.min(
      startTimeMs(target),
      ...recent.slice(0, 1).map(({ time }) => Date.parse(time)),
    )
    data.timeline = [...earlier.filter(({ time }) => Date.parse(time) < start), ...recent].slice(
      -MAX_TIMELINE_ENTRIES,
    )
  }
  const watching = watch(context, '/v1/moments', {
    target,
    onValue: ({ moments }) => {
      recent = moments
      merge()
    },
  })
  const [oldest = target] = hostMembers(data)
  // If the oldest host does not respond, the timeline is just shorter.
  const response =
    oldest.id !== target.id &&
    (await connectMember(link, { target: oldest, signal })
      .get('/v1/moments')
      .catch(() => undefined))
  if (response) {
    earlier = response.moments
    merge()
    onChange()
  }
  await watching
}

const collectFromHost = (target: Member, context: CollectContext) => {
  const { data } = context
  const problems = new Map<string, string>()
  const watchInto = <Path extends keyof WatchRoutes>(
    path: Path,
    toData: (value: GetRoutes[Path]) => Partial<ClusterData>,
  ) =>
    watch(context, path, {
      target,
      onValue: (value) => {
        problems.delete(path)
        Object.assign(data, toData(value), { servicesProblem: [...problems.values()][0] })
      },
      onError: (error) => {
        data.servicesProblem = describeError(error)
        problems.set(path, data.servicesProblem)
      },
    })
  const watchOptional = <Key extends 'jobs' | 'alerts' | 'releases' | 'risks'>(
    key: Key,
    select: (value: GetRoutes[`/v1/${Key}`]) => ClusterData[Key],
  ) =>
    watch(context, `/v1/${key}`, {
      target,
      onValue: (value) => Object.assign(data, { [key]: select(value) }),
      onError: () => Object.assign(data, { [key]: undefined }),
    })
  return Promise.all([
    watchInto('/v1/hosts', (hosts) => ({ hosts })),
    watchInto('/v1/projects', ({ services }) => ({
      services,
    })),
    collectTimeline(target, context),
    watchOptional('jobs', ({ jobs }) => jobs),
    watchOptional('alerts', ({ alerts, receivers }) => ({
      alerts,
      receivers,
    })),
    watchOptional('releases', ({ releases }) => releases),
    watchOptional('risks', ({ hosts, risks }) => (hosts > 1 ? risks : undefined)),
  ])
}

/** Runs until the signal aborts. Rejects if the list of members cannot be read. */
export const collect = async (baseContext: CollectContext): Promise<void> => {
  const { data } = baseContext
  const onChange = (): void => {
    const host = hostToQuery(data)
    if (!host)
      Object.assign(data, {
        hosts: undefined,
        services: undefined,
        servicesProblem: undefined,
        alerts: undefined,
        risks: undefined,
      })
    setQueriedHosts(host ? [host] : [])
    baseContext.onChange()
  }
  const context = { ...baseContext, onChange }
  const setQueriedHosts = forEachMember(baseContext, collectFromHost)
  const nodes = collectNodeStatuses(context)
  let events: readonly EventRecord[] = []
  await Promise.all([
    nodes.run(),
    collectMachines(baseContext),
    watch(context, '/v1/members', {
      onValue: ({ self, members }) => {
        Object.assign(data, { self, members })
        nodes.onMembers()
      },
      onError: (error) => {
        throw error
      },
    }),
    watch(baseContext, '/v1/services', {
      onValue: ({ services }) => {
        data.serving = services
      },
    }),
    watch(baseContext, '/v1/events', {
      onValue: ({ events: added }) => {
        for (const event of added) nodes.pollSoon(parseChildEvent(event)?.node ?? '')
        events = [...events, ...added].slice(-MAX_TIMELINE_ENTRIES)
        data.events = events
      },
      // The next response contains all events again.
      onError: () => {
        events = []
      },
    }),
  ])
}
