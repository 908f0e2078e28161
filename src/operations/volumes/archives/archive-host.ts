// A host that takes part in an export or an import.
import { randomBytes } from 'node:crypto'
import { CommandError } from '../../../lib/command-error.ts'
import { removeWithHelpers } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { RECOVERY_CAPABILITY } from '../../../spec/service/capabilities.ts'
import { toTransferId } from '../../../spec/service/volume-copies.ts'
import type { VolumeSets } from '../../../spec/service/volume-sets.ts'
import { hasCapability } from '../../hosts/check-capabilities.ts'
import { describeUpdates } from '../../hosts/refuse-older-hosts.ts'
import {
  findHostView,
  type HostAccess,
  openHostAccess,
  type VolumeCluster,
} from '../host-access.ts'

export const newTransferId = (): string => toTransferId(Date.now(), randomBytes(2).toString('hex'))

export const knowsSets = ({ placement }: VolumeCluster, host: string): boolean =>
  hasCapability(findHostView(placement, host), RECOVERY_CAPABILITY)

export const assertKnowsSets = (cluster: VolumeCluster, id: string): void => {
  if (knowsSets(cluster, id)) return
  const host = findHostView(cluster.placement, id)
  throw new CommandError(
    'conflict',
    `the Serfnode on ${host.name} is too old for archives of a service or project`,
    { hint: describeUpdates([host]) },
  )
}

export const readVolumeSets = async (cluster: VolumeCluster): Promise<VolumeSets> => {
  assertKnowsSets(cluster, cluster.placement.self)
  return cluster.local.get('/v1/volumes/sets')
}

export const openSetHost = async (cluster: VolumeCluster, host: string): Promise<HostAccess> => {
  const access = await openHostAccess(cluster, host)
  assertKnowsSets(cluster, host)
  return access
}

/** Once `ended` aborts or this process dies, the host deletes the copies of `id` that it has not imported. */
export const leaseCopies = (access: HostAccess, id: string, ended: AbortSignal): void =>
  void access
    .connect(ended)
    .post('/v1/volumes/lease', { id })
    .catch(() => {
      // It always ends so. An older node has no leases, and relies on `discardCopies`.
    })

/** `volume ls` lists what could not be removed. */
export const discardCopies = async (
  { docker }: HostAccess,
  names: readonly string[],
): Promise<void> =>
  void (await Promise.allSettled(names.map((name) => removeWithHelpers(docker, name))))
