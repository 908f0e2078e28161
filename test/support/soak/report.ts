import { max, median } from '../../../bench/report/stats.ts'
import { renderTable } from '../../../bench/report/table.ts'
import type { Write } from './evidence/writes.ts'
import type { Trend } from './invariants/growth.ts'
import { sentWithin } from './invariants/requests.ts'
import { formatSeconds, type Step } from './plan.ts'

/** Times are in Unix ms. Without a fault, it begins and ends when the action begins. */
export type StepRecord = {
  step: Step
  /** The target. */
  host: string
  hitsDatabase: boolean
  beganAt: number
  /** When `ps` on another host showed the fault. */
  shownAt?: number | undefined
  faultEndedAt: number
  recoveredAt: number
}

/** Each list has a time for every step that it applies to. */
export type KindSummary = {
  kind: string
  /** For an action, this includes the times that it overlapped with a fault. Those count for the fault's times. */
  count: number
  /** From the fault until `ps` on another host showed it. */
  shownMs: number[]
  /** From the fault until the last failed request on the other hosts, if the target does not have the database. */
  serviceBackMs: number[]
  /** The same if it does. Then the time for which the fault lasts is part of it. */
  databaseBackMs: number[]
  /** The slowest request on the other hosts. A request that waits out a fault does not fail. */
  longestWaitMs: number[]
  /** From the end of the fault, or the start of an action, until all was seen to be well. */
  recoveredMs: number[]
}

export type Report = {
  seed: number
  steps: number
  rows: { acknowledged: number; failed: number }
  kinds: KindSummary[]
  trends: Trend[]
  isInterrupted?: boolean
  failure?: { step: string; invariant: string; detail: string }
}

/** The requests of a step, without those of the client on the faulty host. */
const selectWrites = (record: StepRecord, writes: readonly Write[]): Write[] =>
  sentWithin(writes, { from: record.beganAt, to: record.recoveredAt }).filter(
    ({ host }) => !record.step.fault || host !== record.host,
  )

export const measureOutage = (record: StepRecord, writes: readonly Write[]): number => {
  const failed = selectWrites(record, writes).filter(({ error }) => error !== undefined)
  return Math.max(0, ...failed.map(({ at }) => at - record.beganAt))
}

const measureLongestWait = (record: StepRecord, writes: readonly Write[]): number =>
  Math.max(0, ...selectWrites(record, writes).map(({ at, end }) => end - at))

export const summarizeKinds = (
  records: readonly StepRecord[],
  writes: readonly Write[],
): KindSummary[] => {
  const names = records.flatMap(({ step }) =>
    [step.fault?.name ?? [], step.action?.name ?? []].flat(),
  )
  return [...new Set(names)].sort().map((kind) => {
    const own = records.filter(({ step }) => (step.fault ?? step.action)?.name === kind)
    const outages = (hitsDatabase: boolean) =>
      own
        .filter(
          (record) => (record.hitsDatabase && record.step.fault !== undefined) === hitsDatabase,
        )
        .map((record) => measureOutage(record, writes))
    return {
      kind,
      count: names.filter((name) => name === kind).length,
      shownMs: own.flatMap(({ beganAt, shownAt }) => (shownAt ? shownAt - beganAt : [])),
      serviceBackMs: outages(false),
      databaseBackMs: outages(true),
      longestWaitMs: own.map((record) => measureLongestWait(record, writes)),
      recoveredMs: own.map(({ faultEndedAt, recoveredAt }) => recoveredAt - faultEndedAt),
    }
  })
}

const formatSpread = (times: readonly number[]): string =>
  times.length > 0 ? `${formatSeconds(median(times))} (${formatSeconds(max(times))})` : '-'

const TIME_COLUMNS = [
  ['in ps', 'shownMs'],
  ['service back', 'serviceBackMs'],
  ["if it hit the database's host", 'databaseBackMs'],
  ['longest wait', 'longestWaitMs'],
  ['all recovered', 'recoveredMs'],
] as const

const renderKinds = (kinds: readonly KindSummary[]): string =>
  renderTable(
    ['kind', 'count', ...TIME_COLUMNS.map(([title]) => title)],
    kinds.map((summary) => [
      summary.kind,
      `${summary.count}`,
      ...TIME_COLUMNS.map(([, field]) => formatSpread(summary[field])),
    ]),
  )

const renderTrends = (trends: readonly Trend[]): string =>
  renderTable(
    ['first third -> last third', ...new Set(trends.map(({ host }) => host))],
    [...new Set(trends.map(({ resource }) => resource))].map((name) => [
      name,
      ...trends.flatMap(({ resource, first, last }) =>
        resource === name ? `${first} -> ${last}` : [],
      ),
    ]),
  )

const describeOutcome = ({ seed, steps, rows, failure, isInterrupted }: Report): string =>
  failure
    ? `FAILED: seed ${seed}, ${failure.step}\n  invariant: ${failure.invariant}\n  ${failure.detail}`
    : `${isInterrupted ? 'interrupted' : 'passed'}: seed ${seed}, ${steps} steps, ${rows.acknowledged} rows acknowledged, ${rows.failed} requests failed`

export const renderReport = (report: Report): string => {
  const tables = [
    'Times are median (maximum).',
    renderKinds(report.kinds),
    renderTrends(report.trends),
  ]
  return [...(report.steps > 0 ? tables : []), describeOutcome(report)].join('\n\n')
}
