// The end of a scheduled run on this host: when it is stopped, and the output that is kept of it.
import type { Table } from '../../cluster/store/table.ts'
import { explainFailingSlot } from '../../scheduler/jobs/failing-run.ts'
import { MAX_LISTED_RUNS } from '../../scheduler/jobs/scheduled-runs.ts'
import { isOutvoted } from '../../scheduler/liveness.ts'
import { getRecord, putRecord } from '../../scheduler/records/define-record.ts'
import { runLogCodec, runRequestCodec } from '../../scheduler/records/kinds.ts'
import { currentReport, type Slot } from '../../scheduler/slots.ts'
import { type RunRecord, runLogKey } from '../../scheduler/state.ts'
import type { ClusterView } from '../../scheduler/view.ts'
import { needsQuorum } from '../../spec/service/service-spec.ts'
import { formatGoDuration } from '../../spec/units.ts'

/** From the time `at`, the output of this run is to be read. With `stopReason` it is then stopped. */
export type RunEnding = { replicaKey: string; id: string; at: number; stopReason?: string }

export const listRunEndings = (table: Table, view: ClusterView): RunEnding[] =>
  view.slots.flatMap((slot): RunEnding | [] => {
    const {
      key: replicaKey,
      run,
      service: { spec },
    } = slot
    const details = run?.record?.scheduled
    if (run?.host !== view.self || !details || details.stopReason !== undefined) return []
    const ending = { replicaKey, id: run.id, at: 0 }
    if (run.state !== 'running') return details.output ? [] : ending
    // The majority starts the next run elsewhere, unless the job's data is here.
    if (needsQuorum(spec) && !spec.placement.has_data && isOutvoted(view.state, view.liveness))
      return { ...ending, stopReason: 'its host was cut off from the majority' }
    const [first] = [findTimeout(slot, details.beganAt), findReplacement(slot, table, view)]
      .flatMap((stop) => stop ?? [])
      .sort((a, b) => a.at - b.at)
    return first ? { ...ending, ...first } : []
  })

type RunStop = Required<Pick<RunEnding, 'at' | 'stopReason'>>

const findTimeout = ({ service }: Slot, beganAt: number): RunStop | undefined => {
  const timeout = service.spec.schedule?.timeout
  if (timeout === undefined) return undefined
  const stopReason = `exceeded its time limit of ${formatGoDuration(timeout * 1e6)}`
  return { at: beganAt + timeout, stopReason }
}

/** Endless retries would hold up every later run, and only that gets a corrected container. */
const findReplacement = (slot: Slot, table: Table, { state }: ClusterView): RunStop | undefined => {
  const status = currentReport(slot)?.status
  if (!status || !explainFailingSlot(slot)) return undefined
  const { nextAt, handledRequest } = state.schedules.get(slot.serviceKey) ?? {}
  const requestedAt = getRecord(table, runRequestCodec, slot.serviceKey)?.at
  const at = requestedAt === undefined || requestedAt === handledRequest ? nextAt : requestedAt
  // The try that was under way at that time may yet succeed.
  if (at === undefined || (status.state === 'running' && Date.parse(status.since) < at))
    return undefined
  return { at, stopReason: `${status.last_reason}; retried until the next run was due` }
}

export const awaitsOutput = ({ run }: Slot, { self }: ClusterView): boolean =>
  run?.host === self &&
  run.state !== 'running' &&
  run.record?.scheduled !== undefined &&
  run.record.scheduled.output === undefined

/** `endedAt` is the engine's time, which is exact even if the agent was down then. */
export const recordRunEnding = (
  table: Table,
  self: string,
  { replicaKey, id, stopReason }: RunEnding,
  { output, endedAt }: { output: readonly string[]; endedAt?: number | undefined },
): void => {
  const key = runLogKey(replicaKey, self)
  const { runs = [] } = getRecord(table, runLogCodec, key) ?? {}
  const update = (run: RunRecord, index: number): RunRecord => {
    const { scheduled, state, exitCode } = run
    if (!scheduled) return run
    if (index < runs.length - MAX_LISTED_RUNS)
      return { ...run, scheduled: { ...scheduled, output: [] } }
    if (run.id !== id) return run
    return {
      ...run,
      ...(endedAt !== undefined && exitCode !== undefined && { endedAt }),
      scheduled: { ...scheduled, output, ...(state === 'running' && stopReason && { stopReason }) },
    }
  }
  putRecord(table, runLogCodec, key, { runs: runs.map(update) })
}
