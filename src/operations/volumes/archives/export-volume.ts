// The archive of a single volume or copy: its files, without a manifest.
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { inspectVolumeIfExists } from '../../../drivers/docker/inspect.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { isAnonymousVolume } from '../../../runtime/labels.ts'
import { listVolumeUsers } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { findStandbyCopy } from '../../../runtime/volumes/copies/standby-copies.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import { shortVolumeName } from '../../../views/diagnosis/custody-notes.ts'
import type { OperationContext } from '../../context.ts'
import { type HostAccess, openHostAccess, type VolumeCluster } from '../host-access.ts'
import type { ListedVolume } from '../volume-listing.ts'
import { discardCopies, leaseCopies } from './archive-host.ts'
import { readArchive } from './volume-tar.ts'

export async function* exportVolume(
  cluster: VolumeCluster,
  volume: ListedVolume,
  context: OperationContext,
): AsyncGenerator<Buffer> {
  const { signal, err } = context
  const { name, state, copy_of, service } = volume
  const access = await openHostAccess(cluster, volume.host_id)
  if (state === 'stage' || state === 'incoming' || state === 'export')
    throw new CommandError('conflict', `${name} may be incomplete`, {
      hint: `export ${copy_of} instead`,
    })
  if (!(await inspectVolumeIfExists(access.docker, name)))
    throw new CommandError('not-found', `${name} is gone from ${access.name}`)
  if (copy_of) {
    const folder = state === 'superseded' ? '' : await findStandbyCopy(access, [name])
    if (folder === undefined) throw new CommandError('conflict', `${name} has no complete copy`)
    return yield* readArchive(access, { volume: name, folder: `${folder}` }, signal)
  }
  warnOfOtherVolumes(await describeOtherVolumes(cluster, access, volume), service, context)
  err.line(`making a consistent copy of ${name} on ${access.name}`)
  const id = await access.request('snapshot', { volume: name })
  const [snapshot, ended] = [copyName(name, 'export', id), new AbortController()]
  leaseCopies(access, id, ended.signal)
  try {
    yield* readArchive(access, { volume: snapshot }, signal)
  } finally {
    await discardCopies(access, [snapshot])
    ended.abort()
  }
}

export const warnOfOtherVolumes = (
  others: readonly string[],
  service: string | undefined,
  context: OperationContext,
): void => {
  const advice = service
    ? `; for all volumes of its service: ${commandPrefix(context)} volume export ${service}`
    : ''
  if (others.length > 0) warn(context.err, `the archive lacks ${others.join(', ')}${advice}`)
}

export const describeVolume = (name: string): string =>
  `the ${isAnonymousVolume(name) ? 'anonymous ' : ''}volume ${shortVolumeName(name)}`

/** The other volumes of its service, and whatever writable is mounted inside it. */
const describeOtherVolumes = async (
  { placement: { volumes = [] } }: VolumeCluster,
  { docker }: HostAccess,
  { name, service, host_id }: ListedVolume,
): Promise<string[]> => {
  const others = new Map<string, string>()
  for (const each of volumes)
    if (each.host === host_id && toServiceKey(each.project, each.service) === service)
      others.set(each.name, describeVolume(each.name))
  for (const { Mounts } of await listVolumeUsers(docker, [name])) {
    const outer = Mounts.filter(({ Name }) => Name === name)
    for (const { Type, Name, Source, Destination, RW } of Mounts) {
      const isNested = outer.some((each) => Destination.startsWith(`${each.Destination}/`))
      const what = Name ? describeVolume(Name) : `the path ${Source}`
      if (isNested && RW && Type !== 'tmpfs')
        others.set(Name || Destination, `${what} (mounted inside it, at ${Destination})`)
    }
  }
  others.delete(name)
  return [...others.values()]
}
