// Routes and `acme_dns` in the plan of an `up`, without their secrets. Pure.
import { stableHash } from '../lib/hash.ts'
import type { AcmeDns } from '../spec/ingress/acme-dns.ts'
import { describeRouteKeys, type Route, routeUrl } from '../spec/ingress/routes.ts'
import type { SettingView } from './setting-view.ts'

/** In a dry run, it stands for the port of an image that is yet to be pulled or built. */
export const PENDING_PORT = 1

type NamedRoute = Route & { service: string }

export const listRouteSettings = (
  routes: readonly NamedRoute[],
  dns: AcmeDns | undefined,
): SettingView[] => [
  ...routes.map(
    (route): SettingView => ({
      kind: 'route',
      name: routeUrl(route),
      value: describeRoute(route),
      hash: stableHash([route.users, route.certificate?.chain]),
    }),
  ),
  ...(dns ? [toDnsSetting(dns)] : []),
]

const describeRoute = (route: NamedRoute): string =>
  [
    route.port === PENDING_PORT ? `to ${route.service}` : `to ${route.service}:${route.port}`,
    ...describeRouteKeys(route),
  ].join(', ')

const toDnsSetting = ({ provider, environment, image, resolvers }: AcmeDns): SettingView => ({
  kind: 'acme_dns',
  name: provider,
  value: `with ${Object.keys(environment).sort().join(', ') || 'no variables'}${image ? `, in ${image}` : ''}${resolvers?.length ? `, resolvers ${resolvers.join(' ')}` : ''}`,
  hash: stableHash(environment),
})
