// Each URL with its service, its certificate and its hosts. Routes hold keys and password hashes, so
// every field is copied by name.
import type { Table } from '../cluster/store/table.ts'
import { type CertificateStatus, describeCertificates } from '../scheduler/ingress/certificates.ts'
import { readLocalRoot } from '../scheduler/ingress/local-authority.ts'
import { listProxies } from '../scheduler/ingress/proxies.ts'
import {
  readRoutes,
  readStoredRoutes,
  resolveRoutes,
  routeOwner,
  type ServiceRoute,
} from '../scheduler/ingress/routes.ts'
import { readIngressSettings } from '../scheduler/ingress/settings.ts'
import type { ClusterView } from '../scheduler/view.ts'
import { isGuarded, routeUrl } from '../spec/ingress/routes.ts'
import type { IngressSettings } from '../spec/ingress/settings.ts'
import type { CertificateView, IngressView, ProxyView, UrlView } from './schema/ingress.ts'
import { isUsable } from './text/url-texts.ts'

export type { CertificateView, IngressView, ProxyView, UrlView }

const USUAL_PORTS = { http: 80, https: 443 }

/** Undefined without a route. `clock` is in Unix ms. */
export const toIngressView = (
  table: Pick<Table, 'get' | 'records'>,
  view: ClusterView,
  clock: number,
): IngressView | undefined => {
  const { served, shadowed } = resolveRoutes(readStoredRoutes(table, view.state))
  if (served.length === 0) return undefined
  const [{ ports }, root] = [readIngressSettings(table), readLocalRoot(table)]
  const certificates = describeCertificates(table, served, clock)
  const proxies = listProxies(table, view)
    .map(({ host, name, state, problem }) => ({ host, name, state, ...(problem && { problem }) }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  const hosts = proxies.flatMap(({ name, state }) => (state === 'current' ? name : []))
  const toServed = (route: ServiceRoute): UrlView => {
    const status = route.scheme === 'https' && certificates.get(route.name)
    if (!status) return { ...identify(route, ports), hosts }
    const certificate = toCertificateView(status)
    return { ...identify(route, ports), hosts: isUsable(certificate) ? hosts : [], certificate }
  }
  const guarded = new Set(readRoutes(table, view.state).filter(isGuarded).map(routeUrl))
  const urls = [
    ...served.flatMap((route) => [
      {
        ...toServed(route),
        ...(!isGuarded(route) && guarded.has(routeUrl(route)) && { earlier_guard: true as const }),
      },
      ...(route.redirect_from ?? []).map((name) => ({
        ...toServed({ ...route, name, path: '' }),
        redirects_to: route.name,
      })),
    ]),
    ...shadowed.map((route) => ({
      ...identify(route, ports),
      taken_by: routeOwner(route.takenBy),
      hosts: [],
    })),
  ]
  return { urls: sortUnique(urls), proxies, ...(root && { root }) }
}

const identify = (
  { scheme, name, path, project, service }: ServiceRoute,
  ports: IngressSettings['ports'],
) => {
  const port = ports[scheme] === USUAL_PORTS[scheme] ? '' : `:${ports[scheme]}`
  return { url: routeUrl({ scheme, name: name + port, path }), name, project, service }
}

/** Several paths of a name may repeat its `redirect_from`. */
const sortUnique = (urls: readonly UrlView[]): UrlView[] =>
  [...new Map(urls.map((each) => [`${each.url} ${each.project}/${each.service}`, each]))]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, each]) => each)

const toTime = (unixMs: number): string => new Date(unixMs).toJSON()

const toCertificateView = ({
  source,
  state,
  notAfter,
  renewAt,
  failure,
}: CertificateStatus): CertificateView => ({
  source,
  state,
  ...(notAfter !== undefined && { expires: toTime(notAfter) }),
  ...(renewAt !== undefined && { renews: toTime(renewAt) }),
  ...(failure && {
    failure: {
      reason: failure.reason,
      ...(failure.steps && { steps: failure.steps }),
      count: failure.count,
      next_attempt: toTime(failure.retryAt),
      ...(failure.retry && { retry: failure.retry }),
    },
  }),
})
