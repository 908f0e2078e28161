// The copies of a replicated volume whose place a plain volume takes.

import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { allEnded } from '../../../lib/async.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { shellQuote } from '../../../lib/strings.ts'
import { setAsideVolume } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import type { VolumeView } from '../../../views/volume-view.ts'
import { newTransferId } from '../archives/archive-host.ts'
import { forgetVolumes } from '../forget-volumes.ts'
import { openHostAccess, type VolumeCluster } from '../host-access.ts'

const isCopyOf = (name: string, volumes: readonly string[]): boolean =>
  volumes.includes(parseReplicaCopy(name)?.volume ?? '')

/** The records of the copies of these volumes. Throws CommandError if the host of one is away. */
export const requireCopies = (
  { hosts, volumes: records = [] }: Pick<PlacementView, 'hosts' | 'volumes'>,
  volumes: readonly string[],
): VolumeView[] => {
  const copies = records.filter(({ name }) => isCopyOf(name, volumes))
  const away = hosts.find(
    (each) => !isHostReachable(each) && copies.some(({ host }) => host === each.id),
  )
  if (!away) return copies
  throw new CommandError(
    'conflict',
    `${away.name} is away with a copy of a volume that is to be replaced`,
    {
      hint: [
        {
          text: 'if it is gone for good, first remove it',
          command: `serfnode host rm ${shellQuote(away.name)}`,
        },
      ],
    },
  )
}

/** Like `requireCopies`, and throws if they are deployed. */
export const requireIdleCopies = (
  placement: PlacementView,
  volumes: readonly string[],
): VolumeView[] => {
  const keeper = placement.replicas.find(({ copy_of = '' }) => volumes.includes(copy_of))
  if (!keeper) return requireCopies(placement, volumes)
  throw new CommandError(
    'conflict',
    `${keeper.copy_of} is replicated, and cannot be replaced while it is deployed`,
    {
      hint: [
        { text: 'first run', command: `serfnode down -p ${keeper.project}` },
        { text: 'repeat this command, and then run', command: 'serfnode up' },
      ],
    },
  )
}

/** Keeps `copies` as superseded data, and makes the cluster forget that `volumes` were replicated. */
export const retireCopies = async (
  cluster: VolumeCluster,
  copies: readonly { host: string; name: string }[],
  volumes: readonly string[] = [],
): Promise<void> => {
  const id = newTransferId()
  const present = copies.filter(({ host }) =>
    cluster.placement.hosts.some((each) => each.id === host),
  )
  await allEnded(
    present.map(async ({ host, name }) =>
      setAsideVolume(await openHostAccess(cluster, host), name, id),
    ),
  )
  await forgetVolumes(cluster.local, ({ name }) => isCopyOf(name, volumes))
}
