// Up to 1.1.0, for running hosts and stored data. What `host rm` and `down -v` cannot count on with them.
import { printable } from '../../lib/terminal/printable.ts'
import { type Screen, warn } from '../../lib/terminal/screen.ts'
import { isOlderThan } from '../../spec/versions/is-older-than.ts'
import type { HostView, PlacementView } from '../../views/placement-view.ts'
import { serviceOf } from '../hosts/bound-to-host.ts'

/** After the removal, a host of 1.1.0 would start a service empty beside its copy. */
export const waitsForCopies = ({ hosts }: PlacementView, lost: HostView): boolean =>
  hosts.every((host) => host.id === lost.id || !isOlderThan(host, '1.9.4'))

/** The node that removes the host decides. Up to 1.18.0, it lets a service without a copy start empty. */
export const waitsWithoutCopy = ({ self, hosts }: PlacementView): boolean =>
  !hosts.some((host) => host.id === self && isOlderThan(host, '1.20.0'))

/** A host of 1.0.0 does not report its volumes, so they are unknown, and not none. */
export const hasUnknownVolumes = (host: HostView): boolean => isOlderThan(host, '1.1.0')

/** The services that may have data on the host although no volume is recorded there. */
export const listServicesWithUnknownData = (
  { replicas, volumes = [] }: PlacementView,
  lost: HostView,
): string[] => {
  if (!hasUnknownVolumes(lost) || volumes.some(({ host }) => host === lost.id)) return []
  return [...new Set(replicas.filter(({ host, only }) => host === lost.id && !only).map(serviceOf))]
}

/** A host of 1.0.0 does not keep a removed one out. `name` is what the user has called the lost host. */
export const warnOfRejoin = (
  { placement, lost }: { placement: PlacementView; lost: HostView },
  name: string,
  err: Screen,
): void => {
  const older = placement.hosts.filter((host) => host !== lost && isOlderThan(host, '1.1.0'))
  if (older.length === 0) return
  const names = older.map((host) => host.name).join(', ')
  warn(
    err,
    printable(`${name} rejoins if it comes back, because an older Serfnode runs on ${names}`),
  )
}
