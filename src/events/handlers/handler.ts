import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { HandlerResult, NodeEvent } from '../bus/types.ts'
import { createCircuitBreaker } from './circuit-breaker.ts'
import { HandlerError } from './errors.ts'
import { type EventSelector, findMatchingKey } from './event-keys.ts'
import { createThrottledWarning } from './logging.ts'
import { createJobQueue } from './queue.ts'
import type { HandlerJob, HandlerReport, HandlerRunner, HandlerSpec } from './types.ts'

type HandlerOptions = {
  spec: HandlerSpec
  runner: HandlerRunner
  /** Receives the result of each event. */
  onHandled: (eventId: string, handled: HandlerResult) => void
  log: Logger
  /** A monotonic clock in milliseconds, and the wall clock. */
  now?: () => number
  date?: () => Date
  signal: AbortSignal
}

const MAX_MESSAGE_LENGTH = 500

/** One handler's queue, circuit breaker and statistics. It never blocks another handler. */
export const createHandler = (options: HandlerOptions) => {
  const { spec, runner, onHandled, log, signal } = options
  const { now = () => performance.now(), date = () => new Date() } = options
  const queue = createJobQueue()
  const breaker = createCircuitBreaker({ now })
  const times = createRunTimes()
  const warn = createThrottledWarning(log, now)
  const freeSlots = Array.from({ length: spec.concurrency }, (_, slot) => slot)
  const counts = { runs: 0, failures: 0, timeouts: 0, dropped: 0, refused: 0 }
  let last: Pick<HandlerReport, 'last_run' | 'last_error'> = {}

  const finish = (
    job: HandlerJob,
    handled: Omit<HandlerResult, 'handler'>,
    answer?: Uint8Array,
  ): void => {
    for (const id of job.ids) onHandled(id, { handler: spec.name, ...handled })
    job.onAnswer?.(answer)
  }

  const recordFailure = (message: string): void => {
    const truncated = message.slice(0, MAX_MESSAGE_LENGTH)
    last = { ...last, last_error: { time: date().toISOString(), message: truncated } }
    breaker.failed()
    if (breaker.state() === 'open') {
      const facts = {
        handler: spec.name,
        retry_s: Math.round(((breaker.retryAt() ?? 0) - now()) / 1000),
      }
      warn('open', facts, 'handler keeps failing: it gets no events for a while')
    }
  }

  const refuse = (job: HandlerJob): void => {
    counts.refused++
    finish(job, { outcome: 'refused', ms: 0 })
  }

  const drop = (job: HandlerJob): void => {
    counts.dropped++
    const facts = { handler: spec.name, event: eventName(job.event) }
    warn('dropped', facts, 'handler is too slow and its queue is full: an event was lost')
    finish(job, { outcome: 'dropped', ms: 0 })
  }

  const run = async (job: HandlerJob, slot: number): Promise<void> => {
    const abort = new AbortController()
    const timer = setTimeout(() => {
      abort.abort(new HandlerError('timeout', `not done after ${spec.timeoutMs} ms`))
    }, spec.timeoutMs)
    const onStop = (): void => abort.abort(signal.reason)
    signal.addEventListener('abort', onStop, { once: true })
    const startedAt = now()
    breaker.started()
    const endRun = (): number => {
      clearTimeout(timer)
      signal.removeEventListener('abort', onStop)
      freeSlots.push(slot)
      counts.runs++
      last = { ...last, last_run: date().toISOString() }
      const ms = Math.round((now() - startedAt) * 100) / 100
      times.add(ms)
      return ms
    }
    try {
      const { answer, truncatedFrom } = await runner.run(job, { slot, signal: abort.signal })
      const ms = endRun()
      breaker.succeeded()
      if (truncatedFrom)
        warn(
          'cut',
          { handler: spec.name, bytes: truncatedFrom },
          'the answer of a handler was too long and was cut',
        )
      finish(job, { outcome: 'ok', ms }, answer)
    } catch (error) {
      const ms = endRun()
      if (error instanceof HandlerError && error.code === 'stopped') {
        return finish(job, { outcome: 'failed', ms, error: error.message })
      }
      const isTimeout = abort.signal.aborted && !signal.aborted
      counts.failures++
      if (isTimeout) counts.timeouts++
      const message = describeError(error)
      recordFailure(message)
      const facts = {
        handler: spec.name,
        event: eventName(job.event),
        error: message.slice(0, MAX_MESSAGE_LENGTH),
      }
      warn('failed', facts, 'handler failed')
      finish(job, { outcome: isTimeout ? 'timeout' : 'failed', ms, error: facts.error })
    }
  }

  const startJobs = (): void => {
    while (freeSlots.length > 0 && queue.size > 0 && !signal.aborted) {
      const gate = breaker.gate()
      if (gate === 'refuse') {
        for (const job of queue.clear()) refuse(job)
        return
      }
      if (gate === 'wait' || !runner.isReady()) return
      const job = queue.shift()
      if (!job) return
      // The module has loaded since the job was queued, and may not handle this event.
      if (runner.accepts(job.event) === false) {
        job.onAnswer?.(undefined)
        continue
      }
      void run(job, freeSlots.pop() ?? 0).then(startJobs)
    }
  }

  const push = (event: NodeEvent, onAnswer?: HandlerJob['onAnswer']): void => {
    const job: HandlerJob = { event, ids: [event.id], ...(onAnswer && { onAnswer }) }
    if (breaker.gate() === 'refuse') refuse(job)
    else if (queue.push(job)) startJobs()
    else drop(job)
  }

  return {
    spec,
    accepts: (event: EventSelector): boolean | undefined =>
      findMatchingKey(spec.events, event) === undefined ? false : runner.accepts(event),
    push,
    /** Resolves to the answer, or to undefined if the run failed, was dropped or gave none. */
    ask: (event: NodeEvent): Promise<Uint8Array | undefined> =>
      new Promise((resolve) => push(event, resolve)),
    /** Starts queued jobs. Call it when the runner becomes ready. */
    startJobs,
    /** Reports a crash of the runner. `isCounted`: a run has already failed because of it. */
    reportCrash: (message: string, isCounted = false): void => {
      if (!isCounted) recordFailure(message)
      warn(
        'broke',
        { handler: spec.name, error: message.slice(0, MAX_MESSAGE_LENGTH) },
        'handler ended unexpectedly',
      )
      startJobs()
    },
    /** Nothing is running, and nothing will soon. Jobs for a module that is down do not count. */
    isIdle: (): boolean =>
      freeSlots.length === spec.concurrency &&
      (queue.size === 0 || runner.status().down === 'down'),
    report: (): HandlerReport => {
      const { down, ...runnerFields } = runner.status()
      const running = spec.concurrency - freeSlots.length
      const retryAt = breaker.retryAt()
      const state = breaker.state()
      const [p50, p95] = [times.quantile(0.5), times.quantile(0.95)]
      return {
        name: spec.name,
        kind: spec.kind,
        file: spec.file,
        state: toReportState({ down, isBroken: state === 'open', running }),
        ...counts,
        queue: queue.size,
        running,
        breaker: state,
        ...(retryAt !== undefined && {
          retry_at: new Date(date().getTime() + retryAt - now()).toISOString(),
        }),
        ...runnerFields,
        ...last,
        ...(p50 !== undefined && { p50_ms: p50 }),
        ...(p95 !== undefined && { p95_ms: p95 }),
      }
    },
  }
}

export type Handler = ReturnType<typeof createHandler>

type RunnerCondition = { down: string | undefined; isBroken: boolean; running: number }

const toReportState = ({ down, isBroken, running }: RunnerCondition): HandlerReport['state'] => {
  if (isBroken) return 'broken'
  if (down !== undefined) return down === 'starting' ? 'starting' : 'down'
  return running > 0 ? 'running' : 'idle'
}

const eventName = (event: NodeEvent): string => ('name' in event ? event.name : event.type)

/** A ring buffer of the latest run durations, for quantiles. */
export const createRunTimes = (size = 256) => {
  const ring = new Float64Array(size)
  let count = 0
  return {
    add: (ms: number): void => {
      ring[count++ % size] = ms
    },
    /**
     * The nearest-rank quantile in milliseconds, to two decimals; undefined before the first run.
     */
    quantile: (q: number): number | undefined => {
      const length = Math.min(count, size)
      if (length === 0) return undefined
      const sorted = ring.slice(0, length).sort()
      return Math.round(sorted[Math.max(0, Math.ceil(q * length) - 1)]! * 100) / 100
    },
  }
}
