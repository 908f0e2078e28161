import type { JsonSchema } from '../schema/components.ts'
import type { NodeApi } from './node-api.ts'
import type { GrantedRight, RequiredRight } from './rights.ts'
import type { ChangeTracker } from './watch/change-tracker.ts'

/** A parameter of the query string; `pattern` is all that is let through. */
export type QueryParam = { pattern: RegExp; meaning: string }

/** What a route is handed: all of it checked at the edge. */
export type RouteRequest = {
  api: NodeApi
  live: ChangeTracker
  /** Parts of the path, decoded. */
  params: Readonly<Record<string, string>>
  /** Only the parameters that the route knows, each of its pattern. */
  query: Readonly<Record<string, string>>
  /** The query string as it came. */
  search: string
  /** What the caller may do. */
  right: GrantedRight
  /** Lower case names. */
  header(name: string): string | undefined
  /** The parsed JSON body. */
  body: unknown
  /** Aborts when the caller is gone or the server ends. */
  signal: AbortSignal
}

export type RouteResponse = {
  status?: number
  type?: string
  headers?: Record<string, string>
  /** A stream is sent as fast as its reader takes it. */
  body?: string | Buffer | AsyncIterable<string | Buffer>
}

export const BYTES_TYPE = 'application/octet-stream'

export type Route = {
  method: 'GET' | 'POST'
  /** `/v1/children/{child}`. */
  path: string
  /** The last part of the path is all that is left of it, not decoded, and the query is not read. */
  takesRest?: true
  right: RequiredRight
  /** Nodes need it of each other: they have it whatever its right, and where the API is off, too. */
  isForGossip?: true
  summary: string
  query?: Readonly<Record<string, QueryParam>>
  /** The JSON body; a route without has none. */
  takes?: JsonSchema
  /** In bytes; 64 KiB when absent. */
  bodyLimit?: number
  /** What a 200 holds, by media type. */
  gives: Readonly<Record<string, JsonSchema>>
  /** Other answers than 200, by status. */
  also?: Readonly<Record<string, string>>
  handle(call: RouteRequest): RouteResponse | Promise<RouteResponse>
}

export const JSON_TYPE = 'application/json'
export const NDJSON_TYPE = 'application/x-ndjson'
export const PROBLEM_TYPE = 'application/problem+json'
export const EVENT_STREAM_TYPE = 'text/event-stream'

/** A value as the whole answer; the line is ended for people who read it on a terminal. */
export const json = (value: unknown): RouteResponse => ({
  type: JSON_TYPE,
  body: `${JSON.stringify(value)}\n`,
})
