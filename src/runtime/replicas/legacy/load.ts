// A spec without `networking` is legacy: its replicas share one bridge, and the node's proxy carries
// their connections. Most clusters have none, so the code that runs them is loaded on demand.
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'

export type ServiceVersions = { spec: ServiceSpec; rollbackTarget?: ServiceSpec }

export type LegacyPath = Awaited<ReturnType<typeof loadLegacyPath>>

/** Whether the service runs on the legacy network, or is being moved off it. */
export const hasLegacyVersion = ({ spec, rollbackTarget = spec }: ServiceVersions): boolean =>
  !spec.networking || !rollbackTarget.networking

export const loadLegacyPath = async () => ({
  ...(await import('./legacy-services.ts')),
  ...(await import('./port-publisher.ts')),
  ...(await import('./remote-backends.ts')),
})
