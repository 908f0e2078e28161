// The routes of `x-serfnode.ingress` in the form that hosts store.
import * as v from 'valibot'
import { IntegerSchema } from '../../lib/json-schemas.ts'
import { ROUTE_KEY_LIST, type ROUTE_KEYS, type RouteKeyName } from './route-keys.ts'
import { RouteNameSchema, RoutePathSchema } from './route-url.ts'

const keyEntries = Object.fromEntries(
  ROUTE_KEY_LIST.map(({ name, stored }) => [name, v.optional(stored)]),
) as { [Name in RouteKeyName]: v.OptionalSchema<(typeof ROUTE_KEYS)[Name]['stored'], undefined> }

export const RouteSchema = v.object({
  name: RouteNameSchema,
  path: RoutePathSchema,
  /** `http` has no certificate and no redirect. */
  scheme: v.picklist(['https', 'http']),
  /** Of the service's containers. */
  port: v.pipe(IntegerSchema, v.minValue(1), v.maxValue(65_535)),
  ...keyEntries,
})

export type Route = v.InferOutput<typeof RouteSchema> & {
  /** A key of its record that this version does not understand. The route then answers 503. */
  unknown?: string
}

export type KeyPair = NonNullable<Route['certificate']>

/** An unknown key may be a guard. */
export const isGuarded = (route: Route): boolean =>
  route.unknown !== undefined || ROUTE_KEY_LIST.some(({ name, isGuard }) => isGuard && route[name])

/** For the plan of `up`: a text for each key of the route besides `url` and `port`. */
export const describeRouteKeys = (route: Route): string[] => [
  ...ROUTE_KEY_LIST.flatMap(({ name, describe }) =>
    route[name] === undefined || route[name] === false ? [] : describe(route[name]),
  ),
  ...(route.unknown ? [`${route.unknown} of a newer Serfnode`] : []),
]

/** A route without its secrets is identified by this: `https://shop.example.com/api`. */
export const routeUrl = ({ scheme, name, path }: Pick<Route, 'scheme' | 'name' | 'path'>): string =>
  `${scheme}://${name}${path}`

/** No public authority issues a certificate for it. */
export const isLocalName = (name: string): boolean =>
  LOCAL_DOMAINS.some((domain) => `.${name}`.endsWith(`.${domain}`))

/** Unlike a name for tests, it is not meant for the internet. */
export const isInsideName = (name: string): boolean =>
  isLocalName(name) && !`.${name}`.endsWith('.test')

export const LOCAL_DOMAINS = ['localhost', 'test', 'internal', 'home.arpa'] as const
