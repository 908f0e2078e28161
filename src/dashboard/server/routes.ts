import * as v from 'valibot'
import { ShortStringSchema } from '../../api/schema/requests.ts'
import { HttpError } from '../../api/server/http-error.ts'
import { parseBody } from '../../api/server/parse-body.ts'
import { json, NDJSON_TYPE, type RouteResponse } from '../../api/server/route.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { previewAction } from '../actions/preview.ts'
import { checkControlAccess, runAction } from '../actions/run-action.ts'
import { fetchBackups } from '../collect/backups.ts'
import { fetchDetails } from '../collect/details.ts'
import { followLog } from '../collect/follow-log.ts'
import type { ClusterMonitor } from '../collect/monitor.ts'
import { fetchPreviousLogs } from '../collect/previous-logs.ts'
import { childController } from '../collect/watch.ts'
import { DashboardError } from '../link.ts'
import { explainError, shortenIds } from '../plain-text.ts'
import { type ActionPreview, type DashboardAction, MAX_REPLICAS, VERB_LABELS } from '../protocol.ts'
import { createOutcomes } from './outcomes.ts'
import { streamUpdates } from './updates.ts'

export type DashboardRoutesOptions = {
  cluster: ClusterMonitor
  mayControl: boolean
  commandPrefix?: string
  prefixAfterLoss?: string | undefined
  /** Called with a description of each action that a user starts, such as `restart shop/web`, and of its failure. */
  onAction(text: string): void
  signal: AbortSignal
}

type DashboardRoute = (body: unknown, closed: AbortSignal) => RouteResponse | Promise<RouteResponse>

const ItemBodySchema = v.strictObject({ id: ShortStringSchema })
const LogBodySchema = v.strictObject({
  id: ShortStringSchema,
  search: v.optional(ShortStringSchema),
})
const PreviousLogsBodySchema = v.strictObject({
  id: ShortStringSchema,
  container: v.optional(ShortStringSchema),
})
const ActionBodySchema = v.strictObject({
  verb: v.string(),
  id: ShortStringSchema,
  replicas: v.optional(v.number()),
  version: v.optional(ShortStringSchema),
})
const ReplicasSchema = v.pipe(CountSchema, v.maxValue(MAX_REPLICAS))
const DismissBodySchema = v.strictObject({ id: CountSchema })

const stream = (values: AsyncIterable<unknown>): RouteResponse => {
  const lines = async function* () {
    for await (const value of values) yield `${JSON.stringify(value)}\n`
  }
  return { type: NDJSON_TYPE, body: lines() }
}

/** The routes for a browser that has a session, by path. */
export const createDashboardRoutes = ({
  cluster,
  mayControl,
  commandPrefix = 'serfnode',
  prefixAfterLoss,
  onAction,
  signal,
}: DashboardRoutesOptions): ReadonlyMap<string, DashboardRoute> => {
  const readOnlyMessage = `This dashboard is read-only. To make changes, run: ${commandPrefix} open --control`

  const outcomes = createOutcomes()

  const parseAction = (body: unknown): DashboardAction => {
    const fields = parseBody(ActionBodySchema, body)
    if (cluster.current().lost !== undefined)
      throw new DashboardError('no-answer', 'nothing can be changed while no node answers')
    const { id, name, verbs } = cluster.item(fields.id)
    const verb = verbs?.find((available) => available === fields.verb)
    if (!verb) throw new HttpError('json', `this action is not available for ${name} at the moment`)
    if (verb !== 'scale') return { verb, id, version: fields.version }
    const { replicas } = fields
    if (v.is(ReplicasSchema, replicas)) return { verb, id, replicas }
    throw new HttpError('json', `enter a whole number from 0 to ${MAX_REPLICAS}`)
  }

  /** The action continues if the browser is closed. */
  const carryOut = async (action: DashboardAction, subject: string): Promise<void> => {
    const { verb, replicas } = action
    const text = `${verb} ${subject}${replicas === undefined ? '' : `=${replicas}`}`
    onAction(text)
    const end = outcomes.begin(
      `${VERB_LABELS[verb]} ${subject}${replicas === undefined ? '' : ` to ${replicas}`}`,
    )
    const done = childController(signal)
    try {
      cluster.subscribe(done.signal)
      await runAction(action, cluster, done.signal)
      end('ok', verb === 'restart' ? 'done' : 'the cluster has accepted the request')
    } catch (error) {
      const reason = explainError(error, commandPrefix)
      onAction(`${text} has failed: ${printable(reason)}`)
      end('down', reason)
    } finally {
      done.abort()
    }
  }

  const routes: Record<string, DashboardRoute> = {
    '/news': (_, closed) =>
      stream(
        streamUpdates(cluster, outcomes, { mayControl, commandPrefix, prefixAfterLoss }, closed),
      ),
    '/details': async (body, closed) =>
      json(await fetchDetails(cluster, parseBody(ItemBodySchema, body).id, closed)),
    '/log': (body, closed) => {
      const { id, search = '' } = parseBody(LogBodySchema, body)
      return stream(followLog(cluster, { id, search }, closed))
    },
    '/previous-logs': async (body, closed) =>
      json(await fetchPreviousLogs(cluster, parseBody(PreviousLogsBodySchema, body), closed)),
    '/backups': async (body, closed) =>
      json(await fetchBackups(cluster, parseBody(ItemBodySchema, body).id, closed)),
    '/preview': async (body, closed) => {
      const action = parseAction(body)
      const { steps, advice = [] } = await previewAction(action, cluster, closed)
      const refusal = mayControl
        ? await checkControlAccess(cluster.item(action.id), cluster, closed).then(
            () => undefined,
            (error) => explainError(error, commandPrefix),
          )
        : readOnlyMessage
      return json({
        steps: steps.map(shortenIds),
        ...(advice.length > 0 && { advice }),
        refusal,
      } satisfies ActionPreview)
    },
    '/act': (body) => {
      if (!mayControl) throw new HttpError('forbidden', readOnlyMessage)
      const action = parseAction(body)
      const { kind, name } = cluster.item(action.id)
      void carryOut(action, kind === 'child' ? action.id.slice('child/'.length) : name)
      return json({})
    },
    '/dismiss': (body) => {
      outcomes.dismiss(parseBody(DismissBodySchema, body).id)
      return json({})
    },
  }
  return new Map(Object.entries(routes))
}
