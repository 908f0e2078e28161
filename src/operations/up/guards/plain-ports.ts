import { isLoopback } from '../../../lib/net.ts'
import type { IngressRequest } from '../../../spec/ingress/ingress-request.ts'
import { isGuarded, routeUrl } from '../../../spec/ingress/routes.ts'
import { clusterPorts } from '../../../spec/service/host-ports.ts'
import type { Specs } from '../adjust-specs.ts'
import { type UpVerdict, warning } from '../plan/verdict.ts'

/** A file from a single server often keeps its `ports` when it gets a route. */
export const warnOfPlainPorts = (up: {
  specs: Specs
  settings: { ingress?: IngressRequest }
}): UpVerdict[] =>
  Object.entries(up.specs).flatMap(([service, spec]) =>
    clusterPorts(spec).flatMap(({ target, published, protocol, address }) => {
      if (protocol !== 'tcp' || isLoopback(address)) return []
      const routes = (up.settings.ingress?.routes[service] ?? []).filter(
        ({ port }) => port === target,
      )
      const guarded = routes.find(isGuarded)
      const route = guarded ?? routes.find((each) => each.protocol !== 'https')
      if (!route) return []
      const how = guarded ? 'without its basic_auth or allow' : 'in plain HTTP'
      return warning(
        `${service} also serves ${routeUrl(route)} ${how}, at ${published ? `port ${published}` : 'a port'} of every host; a route needs no ports, so replace that entry by expose: ["${target}"], or publish it at 127.0.0.1`,
      )
    }),
  )
