// Why a URL does not work, from the answers of the proxy and of the app itself. Pure.
import type { NextStep } from '../../lib/steps.ts'
import type { Route } from '../../spec/ingress/routes.ts'

export type AppProtocol = NonNullable<Route['protocol']> | 'http'

/** One request. Without `status`, no answer came in time. `location` is absolute. */
export type UrlAnswer = { url: URL; status?: number; location?: URL }

/** What the app has answered without the proxy. `servesOtherPath`: that which a change of `strip_path` would send. */
export type AppFacts = { protocol?: AppProtocol | undefined; servesOtherPath?: boolean }

/** `isBroken`: the URL cannot work. Otherwise it may, for other requests than ours. `mayPass`: it is worth another try. */
export type UrlFault = { cause: string; steps: NextStep[]; isBroken: boolean; mayPass?: boolean }

export type CheckedRoute = Route & { project: string; service: string }

export const MAX_REDIRECTS = 12

const SERVER_ERRORS = [500, 502, 503, 504]

/** Whether the app's own answers could explain this one. A guard hides the app. */
export const needsAppFacts = (route: Route, { status = 0 }: UrlAnswer): boolean =>
  [400, 502, 503].includes(status) ||
  (status === 404 && route.path !== '') ||
  ((status === 401 || status === 403) && Boolean(route.users ?? route.allow))

const PROTOCOL_NAMES = { http: 'plain HTTP/1.1', https: 'TLS', h2c: 'only HTTP/2' }

const broken = (cause: string, text: string): UrlFault => ({
  cause,
  steps: [{ text }],
  isBroken: true,
})

const doubtful = (cause: string, text: string): UrlFault => ({
  ...broken(cause, text),
  isBroken: false,
})

/** `answers` has the request for the URL, and one for each redirect that stayed on its name. */
export const diagnoseUrl = (
  route: CheckedRoute,
  answers: readonly UrlAnswer[],
  app: AppFacts,
): UrlFault | undefined => {
  const last = answers.at(-1)
  if (!last) return undefined
  return (
    findWrongProtocol(route, app) ??
    (last.location
      ? findWrongRedirect(route, last.location, answers.length)
      : findWrongAnswer(route, last, app))
  )
}

const findWrongProtocol = (route: CheckedRoute, { protocol }: AppFacts) =>
  protocol === undefined || protocol === (route.protocol ?? 'http')
    ? undefined
    : broken(
        `${route.service} speaks ${PROTOCOL_NAMES[protocol]} at port ${route.port}`,
        protocol === 'http'
          ? 'remove protocol from the route'
          : `set in the route: protocol: ${protocol}`,
      )

const findWrongRedirect = (route: CheckedRoute, location: URL, count: number) => {
  const { service, port, scheme, name } = route
  if (count > MAX_REDIRECTS)
    return broken(
      `${service} redirects in a loop`,
      'make it trust the header X-Forwarded-Proto, or give the route its TLS port and protocol: https',
    )
  if (scheme === 'http' && location.protocol === 'https:' && location.hostname === name)
    return doubtful(
      `${service} redirects to HTTPS`,
      'unless a load balancer ends TLS, remove http:// from url',
    )
  const isInner =
    location.hostname === name
      ? location.port === String(port)
      : ['localhost', '127.0.0.1', '0.0.0.0', service].includes(location.hostname)
  return isInner
    ? broken(
        `${service} redirects to ${location.origin}, which is not the route's`,
        "set the app's public URL to that of the route",
      )
    : undefined
}

const findWrongAnswer = (route: CheckedRoute, { url, status }: UrlAnswer, app: AppFacts) => {
  const { project, service, path, strip_path } = route
  const steps = [{ text: 'see', command: `serfnode logs ${project}/${service}` }]
  if (status === undefined)
    return { cause: `${service} has not answered in time`, steps, isBroken: false }
  // A gRPC server may answer a GET by resetting its stream.
  if (status === 502 && route.protocol && app.protocol) return undefined
  if (SERVER_ERRORS.includes(status))
    return { cause: `the answer is ${status}`, steps, isBroken: true, mayPass: true }
  if (status === 400)
    return doubtful(
      `${service} answers 400`,
      `if it has a list of allowed hosts, add ${route.name}`,
    )
  if (status !== 404 || path === '') return undefined
  if (!`${url.pathname}/`.startsWith(`${path}/`))
    return broken(
      `${service} redirects to ${url.pathname}, which is outside the route and not found`,
      `add strip_path: true to the route, or set the app's base path to ${path}`,
    )
  if (!app.servesOtherPath) return undefined
  return strip_path
    ? broken(`${service} serves ${path}, but gets /`, 'remove strip_path from the route')
    : broken(`${service} serves /, but not ${path}`, 'set in the route: strip_path: true')
}
