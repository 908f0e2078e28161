// The contract between the server and its routes. A route is data plus one handler: the same table
// drives routing, access control, input validation, metric labels and the OpenAPI document.
import type { InferInput } from 'valibot'
import type { ComponentName } from '../schema/components.ts'
import type { ConcurrencyLimiter } from './concurrency-limits.ts'
import type { NodeApi } from './node-api.ts'
import { type BodySchema, parseBody } from './parse-body.ts'
import type { GrantedRight, RequiredRight } from './rights.ts'
import type { ChangeTracker } from './watch/change-tracker.ts'

export const JSON_TYPE = 'application/json'
export const NDJSON_TYPE = 'application/x-ndjson'
export const PROBLEM_TYPE = 'application/problem+json'
export const EVENT_STREAM_TYPE = 'text/event-stream'
export const BYTES_TYPE = 'application/octet-stream'

/** A query string parameter. Values that do not match `pattern` are rejected. */
export type QueryParam = { pattern: RegExp; description: string }

export type RouteRequest = {
  api: NodeApi
  tracker: ChangeTracker
  limiter: ConcurrencyLimiter
  /** Decoded path parameters. */
  params: Readonly<Record<string, string>>
  /** Validated query parameters. */
  query: Readonly<Record<string, string>>
  /** The raw query string. */
  search: string
  right: GrantedRight
  /** With a replica's token: its project, to which `api` is limited. */
  project?: string | undefined
  /** On the peer channel: the member id of the caller. */
  peer?: string | undefined
  /** `name` must be in lower case. */
  header(name: string): string | undefined
  /** The JSON body before validation. Handlers get the validated one from `routeWithBody`. */
  rawBody: unknown
  /** Aborts when the response ends, the client disconnects or the server stops. */
  signal: AbortSignal
}

export type RouteResponse = {
  status?: number
  type?: string
  headers?: Record<string, string>
  /** A stream is sent with backpressure. */
  body?: string | Buffer | AsyncIterable<string | Buffer>
}

type RouteBody<Schema extends BodySchema> = {
  schema: Schema
  /** Default: 64 KiB. */
  maxBytes?: number
  /** Fields whose invalid values are reported with the code `payload` instead of `json`. */
  payloadFields?: readonly string[]
}

export type ApiRoute = {
  method: 'GET' | 'POST'
  /** For example `/v1/children/{child}`. */
  path: string
  /** The last parameter captures the rest of the path, undecoded, and the query is not parsed. */
  hasWildcard?: true
  right: RequiredRight
  /** Other nodes may call it whatever its `right`, even with `SERFNODE_API=off`. */
  isNeededByPeers?: true
  summary: string
  query?: Readonly<Record<string, QueryParam>>
  /** Without it, a request that has a body is rejected. */
  body?: RouteBody<BodySchema>
  /** The 200 response by media type: a component name or an inline JSON Schema. */
  produces?: Readonly<Record<string, ComponentName | object>>
  /** Descriptions of the other responses, by status. */
  statuses?: Readonly<Record<string, string>>
  handle(request: RouteRequest): RouteResponse | Promise<RouteResponse>
}

/** Defines a route whose handler receives the request body, validated by the schema that documents it. */
export const routeWithBody = <Schema extends BodySchema>(
  route: Omit<ApiRoute, 'body' | 'handle'> & {
    body: RouteBody<Schema>
    handle(request: RouteRequest, body: InferInput<Schema>): Promise<RouteResponse>
  },
): ApiRoute => ({
  ...route,
  handle: (request) =>
    route.handle(request, parseBody(route.body.schema, request.rawBody, route.body.payloadFields)),
})

/** One line of NDJSON. Plain JSON responses end with a newline too, for readers on a terminal. */
export const toJsonLine = <Body>(value: Body): string => `${JSON.stringify(value)}\n`

/** A JSON response. Pass an `ApiBody` as the type argument to check the value against its schema. */
export const json = <Body>(value: Body): RouteResponse => ({
  type: JSON_TYPE,
  body: toJsonLine(value),
})
