// Up to 1.1.0, for running hosts. The commands for volumes that such a host has no route for.
import type { HostView } from '../../../views/placement-view.ts'
import { refuseOlderHosts } from '../../hosts/refuse-older-hosts.ts'

/** Each `since` is the first version that can. */
const FEATURES = {
  handovers: { since: '1.1.0', purpose: 'to move or copy volumes' },
  'requested-copies': { since: '1.9.4', purpose: 'to copy on request' },
  sets: { since: '1.9.4', purpose: 'for archives of a service or project' },
  conversions: { since: '1.9.4', purpose: 'to convert a folder' },
} as const

/** Throws CommandError `conflict` if one of the hosts is too old. */
export const requireVolumeFeature = (
  feature: keyof typeof FEATURES,
  hosts: readonly HostView[],
): void => {
  const { since, purpose } = FEATURES[feature]
  refuseOlderHosts(hosts, since, purpose)
}
