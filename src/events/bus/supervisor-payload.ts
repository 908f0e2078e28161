import { maxPayloadBytes } from './limits.ts'
import type { EventRecord } from './types.ts'

/** The part of a child's status that the `supervisor` event needs. */
export type WatchedChild = {
  name: string
  /** As `serfnode ps` shows it. */
  state: string
  /** Consecutive exits and failed starts; reset after the child has run for a while. */
  failures: number
  /** The pid of the container's first process, while it runs. */
  pid?: number
  /** The code of its last exit. */
  exitCode?: number
  /** The health check's output, if the child is unhealthy. */
  output?: string
}

/**
 * The states of supervisord, as in 2015. There is no FATAL: a child that is not retried has EXITED.
 * An UNHEALTHY child is still running.
 */
export type ProcessState =
  | 'STOPPED'
  | 'STARTING'
  | 'RUNNING'
  | 'BACKOFF'
  | 'STOPPING'
  | 'EXITED'
  | 'UNHEALTHY'
  | 'UNKNOWN'

export const SUPERVISOR_EVENT = 'supervisor'

/** The event's payload, with the field names of 2015. */
export type SupervisorPayload = {
  eventname: `PROCESS_STATE_${ProcessState}`
  processname: string
  groupname: string
  from_state: ProcessState
  tries?: number
  pid?: number
  /** 1 if the exit code was 0. */
  expected?: 0 | 1
  /** The output of the failed health check. */
  output?: string
  /** The member id. */
  node: string
}

const STATES: Record<string, ProcessState> = {
  waiting: 'STOPPED',
  pulling: 'STARTING',
  starting: 'STARTING',
  running: 'RUNNING',
  unhealthy: 'UNHEALTHY',
  paused: 'STOPPED',
  stopping: 'STOPPING',
  stopped: 'STOPPED',
}

const MAX_OUTPUT_LENGTH = 80

/** After this many consecutive failures, restarts are not reported until the child recovers. */
const CRASH_LOOP_FAILURES = 2

const HAS_RUN: ReadonlySet<ProcessState> = new Set(['RUNNING', 'UNHEALTHY', 'STOPPING', 'EXITED'])

/** Maps a child's state to supervisord's. A child in backoff has EXITED if it ran before. */
export const processState = ({ state }: WatchedChild, from: ProcessState): ProcessState => {
  if (state === 'done' || state === 'failed') return 'EXITED'
  if (state !== 'backoff') return STATES[state] ?? 'UNKNOWN'
  return HAS_RUN.has(from) ? 'EXITED' : 'BACKOFF'
}

/** The event for a child whose last reported state is `from`; undefined if none is due. */
export const supervisorPayload = (
  child: WatchedChild,
  from: ProcessState,
  node: string,
): SupervisorPayload | undefined => {
  const { name, failures, pid, exitCode } = child
  const to = processState(child, from)
  const isUpAgain = to === 'STARTING' || to === 'RUNNING'
  if (to === from || (isUpAgain && failures >= CRASH_LOOP_FAILURES)) return undefined
  const payload: SupervisorPayload = {
    eventname: `PROCESS_STATE_${to}`,
    processname: name,
    groupname: name,
    from_state: from,
    ...((to === 'STARTING' || to === 'BACKOFF') && { tries: failures }),
    ...(to === 'RUNNING' && pid !== undefined && { pid }),
    ...(to === 'EXITED' && { expected: exitCode === 0 ? 1 : 0 }),
    node,
  }
  return to === 'UNHEALTHY' ? withOutput(payload, child.output ?? '') : payload
}

/** Adds the health check's output, if the event still fits into gossip with it. */
const withOutput = (payload: SupervisorPayload, rawOutput: string): SupervisorPayload => {
  const output = rawOutput.replace(/[^ -~]+/g, ' ').slice(0, MAX_OUTPUT_LENGTH)
  const extended = { ...payload, output }
  const isTooLong = JSON.stringify(extended).length > maxPayloadBytes(SUPERVISOR_EVENT)
  return output === '' || isTooLong ? payload : extended
}

/** The last state that `node` reported for each child, according to the history. */
export const lastReportedStates = (
  records: readonly EventRecord[],
  node: string,
): Map<string, ProcessState> => {
  const states = new Map<string, ProcessState>()
  for (const { name, via, payload } of records) {
    if (name !== SUPERVISOR_EVENT || via !== SUPERVISOR_EVENT || payload === undefined) continue
    const { processname, eventname, node: sender } = JSON.parse(payload) as SupervisorPayload
    if (sender === node)
      states.set(processname, eventname.slice('PROCESS_STATE_'.length) as ProcessState)
  }
  return states
}
