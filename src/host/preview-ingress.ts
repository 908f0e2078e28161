import type { ApiBody } from '../api/schema/components.ts'
import { readAcmeDns } from '../scheduler/ingress/acme-dns.ts'
import { previewRoutes } from '../scheduler/ingress/route-edits.ts'
import type { ServiceRoute } from '../scheduler/ingress/routes.ts'
import { listRouteSettings } from '../views/route-settings.ts'

/** Adds the project's routes and `acme_dns`, before and after, to the preview of an `up`. */
export const withIngress = (
  { deployed, settings = [], ...preview }: ApiBody<'UpPreview'>,
  ...[table, state, change]: Parameters<typeof previewRoutes>
): ApiBody<'UpPreview'> => {
  const { request, stored, routes, problems, ports } = previewRoutes(table, state, change)
  const isOwn = ({ project }: ServiceRoute): boolean => project === change.project
  const dns = readAcmeDns(table, change.project)
  return {
    ...preview,
    ingress: { ports, problems },
    settings: [...settings, ...listRouteSettings(routes.filter(isOwn), request.acme_dns)],
    ...(deployed && {
      deployed: {
        ...deployed,
        settings: [...deployed.settings, ...listRouteSettings(stored.filter(isOwn), dns)],
        variables: [...deployed.variables, ...(dns?.variables ? [{ names: dns.variables }] : [])],
      },
    }),
  }
}
