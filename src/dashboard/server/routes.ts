import { fieldsOf, neededText, numberField, textField } from '../../api/server/body.ts'
import { HttpError } from '../../api/server/http-error.ts'
import { json, NDJSON_TYPE, type RouteResponse } from '../../api/server/route.ts'
import { describeError } from '../../lib/errors.ts'
import { previewAction } from '../actions/preview.ts'
import { checkControlAccess, runAction } from '../actions/run-action.ts'
import { fetchDetails } from '../collect/details.ts'
import { followLog } from '../collect/follow-log.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { childController } from '../collect/watch.ts'
import type { ActionPreview, DashboardAction } from '../protocol.ts'
import { streamUpdates } from './updates.ts'

export type DashboardRoutesOptions = {
  cluster: ClusterMonitor
  mayControl: boolean
  /** Somebody has given an order, such as `restart shop/web`. */
  onDeed(text: string): void
  signal: AbortSignal
}

type Call = (body: unknown, gone: AbortSignal) => RouteResponse | Promise<RouteResponse>

const ONLY_READ = 'This page may only look. To act, run: serfnode open --control'

const stream = (values: AsyncIterable<unknown>): RouteResponse => {
  const lines = async function* () {
    for await (const value of values) yield `${JSON.stringify(value)}\n`
  }
  return { type: NDJSON_TYPE, body: lines() }
}

/** What a browser with a session may ask, by path. */
export const createDashboardRoutes = ({
  cluster,
  mayControl,
  onDeed,
  signal,
}: DashboardRoutesOptions): ReadonlyMap<string, Call> => {
  const deedOf = (body: unknown): DashboardAction => {
    const fields = fieldsOf(body, ['verb', 'id', 'replicas', 'version'])
    const { id, name, verbs } = cluster.item(neededText(fields, 'id'))
    const verb = verbs?.find((one) => one === fields['verb'])
    if (!verb) throw new HttpError('json', `that cannot be done with ${name} at the moment`)
    if (verb !== 'scale') return { verb, id, version: textField(fields, 'version') }
    const replicas = numberField(fields, 'replicas', { least: 0, most: 1_000 })
    if (replicas === undefined) throw new HttpError('json', 'replicas is missing')
    return { verb, id, replicas }
  }

  const calls: Record<string, Call> = {
    '/news': (_, gone) => stream(streamUpdates(cluster, mayControl, gone)),
    '/details': async (body, gone) =>
      json(await fetchDetails(cluster, neededText(fieldsOf(body, ['id']), 'id'), gone)),
    '/log': (body, gone) => {
      const fields = fieldsOf(body, ['id', 'search'])
      return stream(
        followLog(
          cluster,
          { id: neededText(fields, 'id'), search: textField(fields, 'search') ?? '' },
          gone,
        ),
      )
    },
    '/preview': async (body, gone) => {
      const deed = deedOf(body)
      const steps = await previewAction(deed, cluster, gone)
      const refusal = mayControl
        ? await checkControlAccess(cluster.item(deed.id), cluster, gone).then(
            () => undefined,
            describeError,
          )
        : ONLY_READ
      return json({ steps, refusal } satisfies ActionPreview)
    },
    '/act': async (body) => {
      if (!mayControl) throw new HttpError('forbidden', ONLY_READ)
      const deed = deedOf(body)
      const { kind, name } = cluster.item(deed.id)
      onDeed(
        `${deed.verb} ${kind === 'child' ? deed.id.slice('child/'.length) : name}${deed.replicas === undefined ? '' : `=${deed.replicas}`}`,
      )
      // It goes on when the browser is closed.
      const done = childController(signal)
      cluster.look(done.signal)
      await runAction(deed, cluster, done.signal).finally(() => done.abort())
      return json({})
    },
  }
  return new Map(Object.entries(calls))
}
