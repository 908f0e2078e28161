// The run of a scheduled job has a record of its own, so that starting one never competes with a
// user's edit of the service. The scheduler sees it as the service's run, like that of any job.
import { memoizeByKey } from '../../lib/memoize.ts'
import type { ScheduleRecord } from '../policy-records.ts'
import {
  type ClusterState,
  type JobRun,
  type RunRecord,
  runLogKey,
  type ServiceRecord,
} from '../state.ts'

/** The run of a job that has not been due yet. It has no replica. */
export const NO_RUN: JobRun = { id: '00000000', bindings: [] }

export const withScheduledRuns = (
  services: Map<string, ServiceRecord>,
  schedules: ReadonlyMap<string, ScheduleRecord>,
): Map<string, ServiceRecord> => {
  for (const [serviceKey, service] of services) {
    if (service.spec.schedule) services.set(serviceKey, withRun(service, schedules.get(serviceKey)))
  }
  return services
}

const withRun = memoizeByKey(
  (service: ServiceRecord, schedule: ScheduleRecord | undefined): ServiceRecord => {
    if (!schedule?.run) return { ...service, run: NO_RUN }
    const { host, reason, ...run } = schedule.run
    return { ...service, run: { ...run, bindings: [{ number: 1, host, reason }] } }
  },
)

export const scheduledLogKey = (serviceKey: string, hostId: string): string =>
  runLogKey(`${serviceKey}/1`, hostId)

export type LoggedRun = RunRecord & Required<Pick<RunRecord, 'scheduled'>> & { host: string }

/** The runs of a scheduled job that have begun on any host, the latest first. */
export const listLoggedRuns = ({ runLogs }: ClusterState, serviceKey: string): LoggedRun[] => {
  const prefix = scheduledLogKey(serviceKey, '')
  return [...runLogs]
    .filter(([key]) => key.startsWith(prefix))
    .flatMap(([key, { runs }]) =>
      runs.flatMap(({ scheduled, ...run }) =>
        scheduled ? { ...run, scheduled, host: key.slice(prefix.length) } : [],
      ),
    )
    .sort((a, b) => b.scheduled.beganAt - a.scheduled.beganAt)
}

export const hasBegunAnywhere = (state: ClusterState, serviceKey: string, id: string): boolean =>
  listLoggedRuns(state, serviceKey).some((run) => run.id === id)

export const MAX_LISTED_RUNS = 10
