import * as v from 'valibot'
import { dictionary, readonlyArray, UnixTimeSchema } from '../../lib/json-schemas.ts'
import type { Route } from '../../spec/ingress/routes.ts'
import { RouteSchema } from '../../spec/ingress/routes.ts'

const EarlierGuardSchema = v.object({
  version: v.string(),
  ...v.pick(RouteSchema, ['path', 'users', 'allow']).entries,
})

export type EarlierGuard = v.InferOutput<typeof EarlierGuardSchema>
export type GuardedRoute = Route & { earlierGuards?: readonly EarlierGuard[] | undefined }

/** `route/PROJECT/SERVICE`. `since` is when the service got the URL: of two services the older keeps it. */
export const ServiceRoutesSchema = v.object({
  routes: readonlyArray(
    v.object({
      ...RouteSchema.entries,
      since: UnixTimeSchema,
      /** By version of the service, where it was another. */
      earlierPorts: v.optional(dictionary(RouteSchema.entries.port)),
      earlierGuards: v.optional(readonlyArray(EarlierGuardSchema)),
    }),
  ),
})

/** `proxy/HOST`: what the proxy of that host has loaded. Written only by that host. */
export const ProxyReportSchema = v.object({
  /** Of the routes, certificates and settings. */
  digest: v.string(),
  /** Of the account whose challenges it answers. */
  thumbprint: v.optional(v.string()),
  /** Why it has not loaded the current ones. */
  problem: v.optional(v.string()),
})

/** `floating/HOST`: what the script of the floating address sees there. `other` answers for it. */
export const FloatingReportSchema = v.object({
  address: v.string(),
  state: v.string(),
  mac: v.string(),
  other: v.optional(v.pipe(v.string(), v.regex(/^[\da-f:]{17}$/))),
})
