// Up to 1.1.0, for running hosts. Such a host rolls back to the stored versions of a service as they
// are, so those get the new `standby` too.
import { withStandbyOf } from '../../custody/protection.ts'
import type { DesiredService } from '../../state.ts'

export const withStandbyInEarlierVersions = (service: DesiredService): DesiredService => {
  const { spec, rollbackTarget, lastStable } = service
  return {
    ...service,
    ...(rollbackTarget && { rollbackTarget: withStandbyOf(spec, rollbackTarget) }),
    ...(lastStable && {
      lastStable: { ...lastStable, spec: withStandbyOf(spec, lastStable.spec) },
    }),
  }
}
