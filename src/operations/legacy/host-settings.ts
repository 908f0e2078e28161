// Up to 1.9.4, for running hosts. Their nodes do not know ingress, or all shared settings.
import { tooOldFor } from '../../connect/legacy/missing-routes.ts'
import { CommandError } from '../../lib/command-error.ts'
import { IMAGE_CLEANUP, isIngressSetting } from '../../spec/settings/host-settings.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import { VERSIONED_KEYS } from '../../spec/versions/versioned-keys.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'

/** `name` is that of a setting, or `ingress`. */
export const isUnknownTo = (host: HostView, name: string): boolean => {
  if (name === IMAGE_CLEANUP) return isOlderThan(host, VERSIONED_KEYS['image-cleanup'].since)
  return (name === 'ingress' || isIngressSetting(name)) && isOlderThan(host, '1.9.4')
}

/** Throws CommandError `conflict` if the node that has given this view does not know one of `names`. */
export const assertKnownToNode = (
  { self, hosts }: PlacementView,
  names: readonly string[],
): void => {
  const own = hosts.find(({ id }) => id === self)
  const name = own && names.find((each) => isUnknownTo(own, each))
  if (!name) return
  const { message, hint } = tooOldFor(name)(own.name)
  throw new CommandError('conflict', message, { hint })
}
