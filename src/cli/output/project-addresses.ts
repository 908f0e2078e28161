import { publishedAddresses } from '../../operations/project/outcome.ts'
import type { CheckedUrl } from '../../operations/routes/check-urls.ts'
import { listUrlLines } from '../../operations/routes/confirm-urls.ts'
import type { ServiceView } from '../../views/service-view.ts'

/** Routes come first, or a plain HTTP port would look like the site's address. */
export const listAddressLines = (
  services: readonly Pick<ServiceView, 'name' | 'open_at'>[],
  urls: readonly CheckedUrl[],
  machine: string,
): string[] => [
  ...listUrlLines(urls),
  ...services.flatMap((service) =>
    publishedAddresses(service, machine).map((address) => `${service.name}  ${address}`),
  ),
]
