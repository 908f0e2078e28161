// A spec without `networking` is legacy: its replicas share one bridge, and the node's proxy carries
// their connections. Most clusters have none, so the code that runs them is loaded on demand.
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'

export type ServiceVersions = {
  spec: ServiceSpec
  converged?: boolean
  rollbackTarget?: ServiceSpec
  lastStable?: { spec: ServiceSpec }
}

export type LegacyPath = Awaited<ReturnType<typeof loadLegacyPath>>

/** Whether the service runs on the legacy network, or is being moved off it. */
export const hasLegacyVersion = ({
  spec,
  converged,
  rollbackTarget,
  lastStable,
}: ServiceVersions): boolean => {
  // An update that may not be rolled back has the version that it replaces in `lastStable`.
  const replaced = rollbackTarget ?? (converged ? undefined : lastStable?.spec) ?? spec
  return !spec.networking || !replaced.networking
}

export const loadLegacyPath = async () => ({
  ...(await import('./legacy-services.ts')),
  ...(await import('./port-publisher.ts')),
  ...(await import('./remote-backends.ts')),
})
