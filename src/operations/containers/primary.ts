// A command for one replica that names only a service with a primary means the primary.
import { CommandError } from '../../lib/command-error.ts'
import type { PlacementView } from '../../views/placement-view.ts'

/** Undefined unless the service has `x-serfnode.primary`. Throws CommandError while no replica is the primary. */
export const findPrimaryNumber = (
  placement: Pick<PlacementView, 'replicas'> | undefined,
  project: string | undefined,
  service: string,
): number | undefined => {
  const own = (placement?.replicas ?? []).filter(
    (each) => each.project === project && each.service === service && each.primary !== undefined,
  )
  const primary = own.length === 1 ? own[0] : own.find((each) => each.primary)
  if (primary || own.length === 0) return primary?.number
  throw new CommandError('conflict', `${service} has no primary at the moment`, {
    hint: `wait for one, or name a replica: ${service}.1, or with compose commands --index 1`,
  })
}
