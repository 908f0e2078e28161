// The archive of one replicated volume, which is read through a mount.
import { CommandError } from '../../../lib/command-error.ts'
import type { OperationContext } from '../../context.ts'
import { openHostAccess, type VolumeCluster } from '../host-access.ts'
import { describeVolume, warnOfOtherVolumes } from './export-volume.ts'
import type { ExportRequest } from './require-omissions.ts'
import { listEntries, readSnapshot } from './take-snapshot.ts'

export const unmountedError = (volume: string): CommandError =>
  new CommandError('conflict', `${volume} is replicated, and no running service has mounted it`, {
    hint: [{ text: 'first start its services', command: 'serfnode up' }],
  })

/** It refuses before the caller opens its output. */
export const exportReplicated = async (
  cluster: VolumeCluster,
  { name, on }: ExportRequest,
  context: OperationContext,
): Promise<AsyncGenerator<Buffer>> => {
  if (on !== undefined)
    throw new CommandError('usage', `${name} is replicated, and is the same on all hosts`, {
      hint: 'remove --on',
    })
  const { sets } = await cluster.local.get('/v1/volumes/sets')
  const set = sets.find(({ volumes }) => volumes[0]?.name === name)
  if (!set?.replicated) throw unmountedError(name)
  const isUser = (service: string): boolean => set.services.includes(service)
  const others = sets.filter((each) => each !== set && each.services.some(isUser))
  warnOfOtherVolumes(
    others.flatMap(({ volumes }) => volumes.map((each) => describeVolume(each.name))),
    others[0]?.services.find(isUser),
    context,
  )
  const source = { access: await openHostAccess(cluster, set.host), volumes: listEntries(set) }
  return readSnapshot(new Map([[set.host, source]]), context, ({ read }) => read(name, {}))
}
