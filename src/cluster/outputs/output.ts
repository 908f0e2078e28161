/*
 * An output makes the catalog visible somewhere: the hosts file, DNS, the JSON files, a template.
 * This module holds their common contract, and the loop that keeps an output up to date.
 */
import { deferred } from '../../lib/async.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, RESYNC_MS } from '../../lib/time.ts'
import type { NodeInfo } from '../catalog/node-info.ts'

/** The part of the catalog that every output reads. */
export type CatalogView = { readonly services: readonly NodeInfo[] }

export type CatalogSource<View = CatalogView> = {
  /** The fields of the snapshot keep their identity until they change. */
  snapshot(): View
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

export type OutputContext<View = CatalogView> = {
  catalog: CatalogSource<View>
  signal: AbortSignal
  log: Logger
}

export type CatalogOutput<Options extends object = object, View = CatalogView> = {
  name: string
  /** Returns on abort, and throws when it cannot go on. */
  run(context: OutputContext<View> & Options): Promise<void>
}

type OutputErrorCode = 'catalog-ended' | 'not-written'

export class OutputError extends SerfnodeError<OutputErrorCode> {}

type OutputLoop = {
  name: string
  checkMs: number
  update(): Promise<void>
  /** Returns whether it will report any damage to the output, so that `checkMs` does not apply. */
  watch?(onChange: () => void): boolean
}

/**
 * Calls `update` at once, after each change and every `checkMs`, never concurrently, until `signal`
 * aborts. A failed update is logged once and retried. Throws when the catalog ends.
 */
export const runOutputLoop = async (
  { catalog, signal, log }: OutputContext<unknown>,
  { name, checkMs, update, watch }: OutputLoop,
): Promise<void> => {
  const stop = new AbortController()
  const running = AbortSignal.any([signal, stop.signal])
  let wake = deferred()
  running.addEventListener('abort', () => wake.resolve(), { once: true })
  // Subscribe before the first update, or a change between the two would be missed.
  const changes = catalog.changes(running)
  const listen = async (): Promise<void> => {
    for await (const _ of changes) wake.resolve()
    if (!running.aborted) throw new OutputError('catalog-ended', `update ${name}: catalog ended`)
  }
  const report = createFailureLog(name, log)
  const repeat = async (): Promise<void> => {
    while (!running.aborted) {
      wake = deferred()
      await update().then(() => report(undefined), report)
      const isWatched = watch?.(() => wake.resolve())
      const timer = setTimeout(wake.resolve, alignedDelayMs(isWatched ? RESYNC_MS : checkMs))
      await wake.promise
      clearTimeout(timer)
    }
  }
  const loop = repeat()
  try {
    await Promise.race([loop, listen()])
  } finally {
    // Finish a write in progress, so that nothing is written after `run` has returned.
    stop.abort()
    await loop
  }
}

/** Logs each new failure once, and the recovery. */
const createFailureLog = (name: string, log: Logger) => {
  let previous: string | undefined
  return (error: unknown): void => {
    const message = error === undefined ? undefined : describeError(error)
    if (message === previous) return
    previous = message
    if (message) log.warn({ surface: name, error: message }, `update ${name}: failed, trying again`)
    else log.info({ surface: name }, `update ${name}: written again`)
  }
}

/** Warns about names that an output has to omit: once for each, for as long as it stays omitted. */
export const createOmittedNamesWarning = (name: string, log: Logger) => {
  let warned = new Set<string>()
  return (omitted: readonly { name: string; reason: string }[]): void => {
    const fresh = omitted.filter((entry) => !warned.has(entry.name))
    warned = new Set(omitted.map((entry) => entry.name))
    if (fresh.length === 0) return
    const message = `update ${name}: ${fresh.length === 1 ? 'a name is' : 'names are'} left out`
    log.warn({ surface: name, left_out: fresh.slice(0, 20), count: fresh.length }, message)
  }
}
