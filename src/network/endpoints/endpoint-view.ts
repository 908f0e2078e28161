import type { CatalogSource, CatalogView } from '../../cluster/outputs/output.ts'
import { isHostName } from '../../lib/host-name.ts'
import type { Endpoint } from './endpoint.ts'

/** The catalog as the hosts file and DNS read it. */
export type EndpointView = CatalogView & {
  /** A name that is missing here does not resolve yet. If absent, names resolve to `service_ip`. */
  readonly endpoints?: ReadonlyMap<string, Endpoint>
}

export type EndpointSource = CatalogSource<EndpointView>

/** Whether the name of a role that has a service is ready to be published. */
export const hasEndpoint = (endpoints: EndpointView['endpoints'], role: string): boolean =>
  !endpoints || endpoints.has(role) || !isHostName(role)

/** Whether the role has a service, and its name resolves. */
export const isRoleResolvable = ({ services, endpoints }: EndpointView, role: string): boolean =>
  services.some((service) => service.role === role) && hasEndpoint(endpoints, role)

export const isSameView = (a: EndpointView, b: EndpointView): boolean =>
  a.services === b.services && a.endpoints === b.endpoints
