// The rules in the backends of a route. The variables are those of render-frontend.ts.
import type { RouteKeyName } from '../../spec/ingress/route-keys.ts'
import type { Route } from '../../spec/ingress/routes.ts'
import { answer, leadingSlashRule } from './render-frontend.ts'

/** For each key, in the order in which a request passes them. A guard comes before any rule that answers. */
const RULES: Record<'scheme' | RouteKeyName, (route: Route) => string[] | false | undefined> = {
  scheme: ({ scheme }) =>
    scheme === 'https' && [
      `${redirect('https', '%[var(req.name)]')} unless { var(req.scheme) -m str https }`,
    ],
  allow: ({ allow }) =>
    allow && [
      'acl is_allowed always_false',
      ...allow.map((range) => `acl is_allowed var(req.visitor) -m ip ${range}`),
      `${answer(403, 'Your address is not allowed.')} if !is_allowed || { var(req.is_hidden) -m found }`,
    ],
  users: ({ users }) => users && ['http-request auth realm Restricted unless is_user'],
  strip_path: ({ strip_path, path }) =>
    strip_path &&
    path !== '' && [
      `http-request replace-path ^.{${path.length}}/*(.*) '/\\1'`,
      leadingSlashRule(),
      `http-request set-header x-forwarded-prefix ${path}`,
    ],
  // Each of these names has backends of its own.
  redirect_from: () => [],
  // It is in the list of render-certificates.ts.
  certificate: () => [],
}

export const renderRouteRules = (route: Route): string[] =>
  Object.values(RULES).flatMap((render) => render(route) || [])

export const redirect = (scheme: Route['scheme'], name: string): string =>
  `http-request redirect code 308 location ${scheme}://${name}%[var(req.${scheme}_port)]%[pathq]`
