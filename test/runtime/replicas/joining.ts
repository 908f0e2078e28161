import type { ServiceDependency, ServiceSpec } from '../../../src/spec/service/service-spec.ts'
import { spec } from './fixtures.ts'

/** `base` with `network_mode: service:OWNER`. */
export const joining = (
  owner: string,
  base: ServiceSpec = spec(),
  condition: ServiceDependency['condition'] = 'service_started',
): ServiceSpec => ({
  ...base,
  in_place: true,
  needs: [{ service: owner, condition }],
  networking: {
    attachments: [],
    addressing: 'dnsrr',
    ports: [],
    links: [],
    namespaces: { network: owner },
  },
})
