// The scheduled job shop/report on simulated hosts, and what their engines really run of it.
import { advanceSchedules } from '../../src/policies/schedules/advance-schedules.ts'
import { listRunEndings, recordRunEnding } from '../../src/policies/schedules/run-endings.ts'
import type { Schedule } from '../../src/spec/service/policies.ts'
import { DEFAULT_PLACEMENT, type ServiceSpec } from '../../src/spec/service/service-spec.ts'
import { toJobHistories } from '../../src/views/policy-views.ts'
import { job } from '../scheduler/job-fixtures.ts'
import { isRunning } from '../scheduler/simulated-run.ts'
import { simulateWith } from './simulated-policies.ts'

/** The wall clock at second 0 of a simulation. */
const START = Date.parse('2027-01-15T08:00:00Z')
export const EVERY_10_S = '*/10 * * * * *'
/** At second 60. */
export const DAILY = '1 8 * * *'
export const MAJORITY = { placement: { ...DEFAULT_PLACEMENT, is_once: true } }
export const SLOW = { image: 'slow' }

export const scheduled = (
  cron: string,
  changes: Partial<ServiceSpec> = {},
  settings: Partial<Schedule> = {},
): ServiceSpec => job('job', { schedule: { cron, deadline: 3_600_000, ...settings }, ...changes })

/** Times are in seconds of the simulation. `planned` is from the container's environment. */
type ObservedRun = { host: string; planned: number; started: number; lastSeen: number }

export const simulateSchedule = (report: ServiceSpec, { hosts = 3, seed = 1 } = {}) => {
  const sim = simulateWith(
    ({ table }) =>
      (view) => {
        const wakeTimes = [advanceSchedules(table, view)]
        for (const ending of listRunEndings(table, view)) {
          if (ending.at > table.now()) wakeTimes.push(ending.at)
          else recordRunEnding(table, view.self, ending, { output: ['done'] })
        }
        return Math.min(...wakeTimes) - table.now()
      },
    { hosts, seed },
  )
  const observed = new Map<object, ObservedRun>()
  const observe = (): void => {
    const second = sim.time.now / 1000
    for (const { id, containers } of sim.hosts) {
      const { run, spec } = containers.get('shop/report/1') ?? {}
      if (!run || !isRunning(run, sim.time.now)) continue
      const time = spec?.container.Env?.at(-1)?.replace('SERFNODE_SCHEDULED_AT=', '')
      const planned = (Date.parse(time ?? '') - START) / 1000
      const started = observed.get(run)?.started ?? second
      observed.set(run, { host: id, planned, started, lastSeen: second })
    }
  }
  const runs = (): ObservedRun[] => [...observed.values()]
  const run = (ms: number): void => sim.run(ms, observe)
  sim.up('h1', { report })
  return {
    ...sim,
    run,
    runs,
    until: (second: number): void => run(second * 1000 - sim.time.now),
    planned: (): number[] => runs().map(({ planned }) => planned),
    overlaps: () =>
      runs().filter(({ started }, at, all) => started <= (all[at - 1]?.lastSeen ?? 0)),
    lastHost: () => sim.host(runs().at(-1)!.host),
    /** What `serfnode jobs` shows. */
    job: (id = sim.hosts.find(({ isOn }) => isOn)!.id) => toJobHistories(sim.host(id).view!)[0]!,
  }
}

export type ScheduleSimulation = ReturnType<typeof simulateSchedule>

export const repeated = (sim: ScheduleSimulation) =>
  sim
    .runs()
    .filter(({ planned }) => sim.planned().indexOf(planned) !== sim.planned().lastIndexOf(planned))
