// Keeps `ClusterData` up to date by watching the HTTP API of the nodes over one link.

import type * as v from 'valibot'
import type { EventRecord, Member, Members, Services } from '../../api/client/api-types.ts'
import { MAX_TIMELINE_ENTRIES, type TimelineEntry } from '../../history/timeline.ts'
import { describeError } from '../../lib/errors.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { type ClusterData, hostMembers, hostToQuery, startTimeMs } from '../cluster-data.ts'
import { fetchJson } from '../link.ts'
import { parseChildEvent } from '../model/event-timeline.ts'
import type { DashboardAlerts } from '../protocol.ts'
import { collectMachines } from './machines.ts'
import { collectNodeStatuses } from './node-statuses.ts'
import {
  AlertsResponseSchema,
  EventsResponseSchema,
  HostsResponseSchema,
  JobsResponseSchema,
  MembersResponseSchema,
  ProjectsResponseSchema,
  ReleasesResponseSchema,
  ServicesResponseSchema,
  TimelineResponseSchema,
} from './schemas.ts'
import { type CollectContext, forEachMember, watch } from './watch.ts'

type TimelineResponse = { moments: readonly TimelineEntry[] }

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
  const watching = watch<TimelineResponse>(context, '/moments', TimelineResponseSchema, {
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
    (await fetchJson<TimelineResponse>(link, '/moments', TimelineResponseSchema, {
      target: oldest,
      signal,
    }).catch(() => undefined))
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
  const watchInto = <T>(
    path: string,
    schema: v.GenericSchema,
    toData: (value: T) => Partial<ClusterData>,
  ) =>
    watch<T>(context, path, schema, {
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
  const watchOptional = <T>(
    key: 'jobs' | 'alerts' | 'releases',
    schema: v.GenericSchema,
    select: (value: T) => ClusterData[typeof key],
  ) =>
    watch<T>(context, `/${key}`, schema, {
      target,
      isOptional: true,
      onValue: (value) => Object.assign(data, { [key]: select(value) }),
      onError: () => Object.assign(data, { [key]: undefined }),
    })
  return Promise.all([
    watchInto<PlacementView>('/hosts', HostsResponseSchema, (hosts) => ({ hosts })),
    watchInto<{ services: ServiceView[] }>('/projects', ProjectsResponseSchema, ({ services }) => ({
      services,
    })),
    collectTimeline(target, context),
    watchOptional<Pick<ClusterData, 'jobs'>>('jobs', JobsResponseSchema, ({ jobs }) => jobs),
    watchOptional<DashboardAlerts>('alerts', AlertsResponseSchema, ({ alerts, receivers }) => ({
      alerts,
      receivers,
    })),
    watchOptional<Pick<ClusterData, 'releases'>>(
      'releases',
      ReleasesResponseSchema,
      ({ releases }) => releases,
    ),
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
    watch<Members>(context, '/members', MembersResponseSchema, {
      onValue: ({ self, members }) => {
        Object.assign(data, { self, members })
        nodes.onMembers()
      },
      onError: (error) => {
        throw error
      },
    }),
    watch<Services>(baseContext, '/services', ServicesResponseSchema, {
      onValue: ({ services }) => {
        data.serving = services
      },
    }),
    watch<{ events: EventRecord[] }>(baseContext, '/events', EventsResponseSchema, {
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
