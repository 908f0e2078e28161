import type { NodeEvent } from '../bus/types.ts'
import type { BreakerState } from './circuit-breaker.ts'
import type { EventSelector } from './event-keys.ts'

/** A validated handler. */
export type HandlerSpec = {
  /** The display name: the file's name, or its path as serfnode.yml gives it. */
  name: string
  /** An absolute path. */
  file: string
  kind: 'executable' | 'module'
  /** Event keys; see `event-keys.ts`. A module handles only those that it also exports. */
  events: readonly string[]
  timeoutMs: number
  /** How many events it may handle at once. */
  concurrency: number
  dockerSocket: boolean
}

/** A queued or running run. `ids` lists its events, of which there are several after a merge. */
export type HandlerJob = {
  event: NodeEvent
  ids: readonly string[]
  /** For a query: receives the answer, if any. */
  onAnswer?: (answer: Uint8Array | undefined) => void
}

/** The answer to a query. If it was truncated, `truncatedFrom` is its full size in bytes. */
export type HandlerRunResult = { answer?: Uint8Array; truncatedFrom?: number }

/** Runs one handler's code. `slot` is less than the handler's concurrency. */
export type HandlerRunner = {
  /** Whether the handler subscribes to the event; undefined until a module has first loaded. */
  accepts(event: EventSelector): boolean | undefined
  /** Whether a run may start now. */
  isReady(): boolean
  /** Settles soon after `signal` aborts. Rejects with HandlerError. */
  run(job: HandlerJob, options: { slot: number; signal: AbortSignal }): Promise<HandlerRunResult>
  /** The runner's part of the report. */
  status(): Pick<HandlerReport, 'pid' | 'restarts' | 'events'> & { down?: string }
}

/** One handler as `serfnode handlers --json` and HTTP show it. Times are ISO 8601. */
export type HandlerReport = {
  name: string
  kind: 'executable' | 'module'
  file: string
  events: readonly string[]
  /** `down`: a module's process is not running. `broken`: the circuit breaker is open. */
  state: 'idle' | 'running' | 'starting' | 'down' | 'broken'
  /** Finished runs, and how many of them failed, including timeouts. */
  runs: number
  failures: number
  timeouts: number
  /** Events that found the queue full, and those that the breaker refused. */
  dropped: number
  refused: number
  queue: number
  running: number
  /** How often a module's process was restarted. */
  restarts?: number
  pid?: number
  breaker: BreakerState
  /** When an open breaker allows a trial run. */
  retry_at?: string
  last_run?: string
  last_error?: { time: string; message: string }
  /** Quantiles of the last 256 runs. */
  p50_ms?: number
  p95_ms?: number
}

/** `serfnode build` writes a module's bundle next to it: `deploy.ts.bundle.mjs`. */
export const BUNDLE_SUFFIX = '.bundle.mjs'
