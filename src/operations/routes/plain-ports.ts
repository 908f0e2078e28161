// A file from a single server often keeps its `ports` when it gets a route.
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import {
  findBypassedRoute,
  findPublishedRoute,
  listOpenAliases,
} from '../../spec/ingress/bypasses.ts'
import type { IngressRequest } from '../../spec/ingress/ingress-request.ts'
import { isGuarded, routeUrl } from '../../spec/ingress/routes.ts'
import type { Specs } from '../../spec/service/service-spec.ts'
import { refuseFindings, type UpVerdict, warning } from '../up/guards/verdict.ts'

type RoutedUp = { specs: Specs; settings: { ingress?: IngressRequest } }

/** `publisher` is the service whose network it has. */
const listRouted = ({ specs, settings }: RoutedUp) =>
  Object.entries(settings.ingress?.routes ?? {}).flatMap(([service, routes]) => {
    const publisher = specs[service]?.networking?.namespaces?.network ?? service
    const spec = specs[publisher]
    return spec ? { service, routes, publisher, spec } : []
  })

const adviseOfPort = (port: number): string =>
  `a route needs no ports, so replace that entry by expose: ["${port}"], or publish it at 127.0.0.1`

export const refuseBypasses = (
  up: RoutedUp & { project: Pick<LoadedProject, 'source'> },
): UpVerdict[] => {
  const all = Object.values(up.settings.ingress?.routes ?? {}).flat()
  const findings = listRouted(up).flatMap(({ service, routes, publisher, spec }) => [
    ...[findBypassedRoute(spec, routes) ?? []].flat().map((route) => ({
      path: ['services', publisher, 'ports'],
      message: `every host would serve ${routeUrl(route)} at this port too, without its basic_auth or allow; ${adviseOfPort(route.port)}`,
    })),
    ...listOpenAliases(routes, all).map(({ guarded, alias }) => ({
      path: ['services', service, 'x-serfnode', 'ingress'],
      message: `${routeUrl(alias)} would serve ${routeUrl(guarded)} without its basic_auth or allow; give that URL a route with the same guard`,
    })),
  ])
  return refuseFindings(up.project, findings)
}

export const warnOfPlainPorts = (up: RoutedUp): UpVerdict[] =>
  listRouted(up).flatMap(({ service, routes, spec }) => {
    const open = routes.filter((route) => !isGuarded(route) && route.protocol !== 'https')
    const route = findPublishedRoute(spec, open)
    return route
      ? warning(
          `${service} also serves ${routeUrl(route)} in plain HTTP, at a port of every host; ${adviseOfPort(route.port)}`,
        )
      : []
  })
