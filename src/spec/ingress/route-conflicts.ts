// Which routes cannot be served side by side. Pure.
import { type Route, routeUrl } from './routes.ts'

/** `key` is the one of the Compose file that has to change. */
export type RouteConflict = { key: 'url' | 'redirect_from' | 'certificate'; message: string }

export const listRouteNames = (route: Pick<Route, 'name' | 'redirect_from'>): string[] => [
  route.name,
  ...(route.redirect_from ?? []),
]

/** Why `route` cannot be added to `other`, which belongs to `owner`. */
export const findRouteConflict = (
  route: Route,
  other: Route,
  owner: string,
): RouteConflict | undefined => {
  const { name, path, scheme, certificate } = route
  const shared = listRouteNames(route).find((each) => listRouteNames(other).includes(each))
  if (shared === undefined) return undefined
  const advice = 'choose another, since removing it there takes that site offline'
  if (name !== other.name) {
    const use = shared === other.name ? '' : `, which redirects it to ${other.name}`
    const key = shared === name ? 'url' : 'redirect_from'
    return { key, message: `${shared} is taken by ${owner}${use}; ${advice}` }
  }
  if (path === other.path)
    return { key: 'url', message: `${routeUrl(other)} is taken by ${owner}; ${advice}` }
  if (scheme !== other.scheme) {
    const message = `${owner} has ${routeUrl(other)}, and a name has one scheme; use ${other.scheme}:// here too`
    return { key: 'url', message }
  }
  if (!certificate || !other.certificate || certificate.chain === other.certificate.chain)
    return undefined
  const message = `${owner} has another certificate for ${name}; keep one, which serves all its paths`
  return { key: 'certificate', message }
}
