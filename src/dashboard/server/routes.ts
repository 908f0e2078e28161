import * as v from 'valibot'
import { CountSchema } from '../../api/schema/common.ts'
import { ShortStringSchema } from '../../api/schema/requests.ts'
import { HttpError } from '../../api/server/http-error.ts'
import { parseBody } from '../../api/server/parse-body.ts'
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

const ItemBodySchema = v.strictObject({ id: ShortStringSchema })
const LogBodySchema = v.strictObject({
  id: ShortStringSchema,
  search: v.optional(ShortStringSchema),
})
const ActionBodySchema = v.strictObject({
  verb: v.string(),
  id: ShortStringSchema,
  replicas: v.optional(v.pipe(CountSchema, v.maxValue(1_000))),
  version: v.optional(ShortStringSchema),
})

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
    const fields = parseBody(ActionBodySchema, body)
    const { id, name, verbs } = cluster.item(fields.id)
    const verb = verbs?.find((one) => one === fields.verb)
    if (!verb) throw new HttpError('json', `that cannot be done with ${name} at the moment`)
    if (verb !== 'scale') return { verb, id, version: fields.version }
    const { replicas } = fields
    if (replicas === undefined) throw new HttpError('json', 'replicas is missing')
    return { verb, id, replicas }
  }

  const calls: Record<string, Call> = {
    '/news': (_, gone) => stream(streamUpdates(cluster, mayControl, gone)),
    '/details': async (body, gone) =>
      json(await fetchDetails(cluster, parseBody(ItemBodySchema, body).id, gone)),
    '/log': (body, gone) => {
      const { id, search = '' } = parseBody(LogBodySchema, body)
      return stream(followLog(cluster, { id, search }, gone))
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
