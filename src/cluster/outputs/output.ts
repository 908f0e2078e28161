import { deferred } from '../../lib/async.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs } from '../../lib/time.ts'
import type { Endpoint } from '../../network/endpoints/endpoint.ts'
import { isHostName } from '../catalog/host-name.ts'
import type { NodeInfo } from '../catalog/node-info.ts'

/**
 * What a surface needs of the catalog. `ways`: where names lead from here; one that is not in it does not
 * lead anywhere yet. Absent: each leads to the address of its service.
 */
export type CatalogView = {
  readonly services: readonly NodeInfo[]
  readonly endpoints?: ReadonlyMap<string, Endpoint>
}

/** Whether the name of a role that somebody serves leads there already. */
export const hasEndpoint = ({ endpoints }: CatalogView, role: string): boolean =>
  !endpoints || !isHostName(role) || endpoints.has(role)

/** Whether there is a service of this role, and its name leads there. */
export const isRoleResolvable = (shown: CatalogView, role: string): boolean =>
  shown.services.some((service) => service.role === role) && hasEndpoint(shown, role)

/** Whether nothing has changed between two sights. */
export const isSameView = (one: CatalogView, other: CatalogView): boolean =>
  one.services === other.services && one.endpoints === other.endpoints

export type CatalogSource = {
  /** Its parts are the same objects as long as nothing changes. */
  snapshot(): CatalogView
  changes(signal: AbortSignal): AsyncIterable<unknown>
}

export type OutputContext = { catalog: CatalogSource; signal: AbortSignal; log: Logger }

/** A way to read the catalog: `run` returns on abort and throws when it cannot go on. */
export type CatalogOutput<Options extends object = object> = {
  name: string
  run(context: OutputContext & Options): Promise<void>
}

export type OutputErrorCode = 'catalog-ended' | 'not-written'

export class OutputError extends SerfnodeError<OutputErrorCode> {}

/**
 * Calls `show` at once, after each change and every `checkMs`, until `signal` aborts; never two
 * at a time. When `show` throws, this is said once and tried again. Throws when the catalog ends.
 */
export const runOutputLoop = async (
  { catalog, signal, log }: OutputContext,
  { name, checkMs, show }: { name: string; checkMs: number; show: () => Promise<void> },
): Promise<void> => {
  const ended = new AbortController()
  const running = AbortSignal.any([signal, ended.signal])
  let wake = deferred()
  running.addEventListener('abort', () => wake.resolve(), { once: true })
  // Before the first sight: a change between the two would be missed.
  const changes = catalog.changes(running)
  const listen = async (): Promise<void> => {
    for await (const _ of changes) wake.resolve()
    if (!running.aborted) throw new OutputError('catalog-ended', `show ${name}: catalog ended`)
  }
  const say = sayOnce(name, log)
  const repeat = async (): Promise<void> => {
    while (!running.aborted) {
      wake = deferred()
      await show().then(() => say(undefined), say)
      const timer = setTimeout(() => wake.resolve(), alignedDelayMs(checkMs))
      await wake.promise
      clearTimeout(timer)
    }
  }
  const work = repeat()
  try {
    await Promise.race([work, listen()])
  } finally {
    // A write that has begun is finished, so that nothing writes after `run` has returned.
    ended.abort()
    await work
  }
}

const sayOnce = (name: string, log: Logger) => {
  let said: string | undefined
  return (error: unknown): void => {
    const text = error === undefined ? undefined : describeError(error)
    if (text !== said) {
      if (text)
        log.warn({ surface: name, error: text }, `show ${name}: could not write it, trying again`)
      else log.info({ surface: name }, `show ${name}: written again`)
    }
    said = text
  }
}

/** Says of a surface which names it cannot show: each once, as long as it stays left out. */
export const createOmittedNamesWarning = (surface: string, log: Logger) => {
  let warned = new Set<string>()
  return (leftOut: readonly { name: string; reason: string }[]): void => {
    const fresh = leftOut.filter(({ name }) => !warned.has(name))
    warned = new Set(leftOut.map(({ name }) => name))
    if (fresh.length === 0) return
    const message = `show ${surface}: ${fresh.length === 1 ? 'a name is' : 'names are'} left out`
    log.warn({ surface, left_out: fresh.slice(0, 20), count: fresh.length }, message)
  }
}
