// Up to 1.1.0, for running hosts. Such a host promotes only the current standby copy of a lost host.
import { CommandError } from '../../../lib/command-error.ts'
import type { CopyView } from '../../../views/custody-view.ts'
import type { HostView } from '../../../views/placement-view.ts'
import { describeUpdates } from '../../hosts/refuse-older-hosts.ts'

/**
 * Some unreleased versions can promote any copy. `isOlderThan` would keep the volume from them, and
 * they might promote other services than the user has named.
 */
const promotesAnyCopy = ({ capabilities = [] }: HostView): boolean =>
  capabilities.includes('recovery')

/** Throws CommandError `conflict` if the host is such a one. */
export const requireChoiceOfCopy = (host: HostView): void => {
  if (promotesAnyCopy(host)) return
  throw new CommandError(
    'conflict',
    `the Serfnode on ${host.name} can promote only the current standby copy of a lost host`,
    { hint: describeUpdates([host]) },
  )
}

/** The request as the copy's host takes it. Throws CommandError `conflict`. */
export const adaptPromotion = (
  host: HostView,
  { state }: CopyView,
  body: { id: string; volume: string | undefined; replace: boolean },
): object => {
  if (body.replace || state !== 'standby') requireChoiceOfCopy(host)
  return promotesAnyCopy(host) ? body : { id: body.id }
}
