import type { ServiceSpec } from '../service/service-spec.ts'
import type { ComposeService } from './model.ts'
import { tcpPorts } from './networks/ports.ts'

/** What a route without `port` may mean: the TCP ports of `expose` and `ports`, or else the image's. */
export const listPortCandidates = ({ container, exposes }: ServiceSpec): readonly number[] => {
  const declared = tcpPorts(Object.keys(container.ExposedPorts ?? {}))
  return declared.length > 0 ? declared : exposes
}

/** A replica is ready once any of `listens` answers, so ports without a route must not count. */
export const withRoutedPorts = (service: ComposeService, spec: ServiceSpec): ServiceSpec => {
  const routes = service['x-serfnode']?.ingress ?? []
  const ports = routes.flatMap(({ port }) => port ?? listPortCandidates(spec))
  return ports.length > 0 ? { ...spec, listens: [...new Set(ports)] } : spec
}
