// Up to 1.0.0. Which services need the legacy network.
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'

export type ServiceVersions = {
  spec: ServiceSpec
  converged?: boolean
  rollbackTarget?: ServiceSpec
  lastStable?: { spec: ServiceSpec }
}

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
