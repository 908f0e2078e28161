import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { findVolume } from '../../runtime/volumes/copies/copy-volumes.ts'
import { findStandbyCopy } from '../../runtime/volumes/copies/standby-copies.ts'
import { copyName } from '../../spec/service/volume-copies.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { readArchive, withProgress } from './archives.ts'
import { discardCopy, type HostAccess, openHostAccess, openVolumeCluster } from './host-access.ts'
import { type ListedVolume, requireVolume } from './volume-listing.ts'

/** Writes a consistent archive of a volume to the file `output`, or for `-` to standard output. */
export const exportVolume = async (
  { name, output = '-', on }: { name: string; output?: string; on?: string },
  context: StreamingContext,
): Promise<void> => {
  if (output === '-' && context.out.isTty)
    throw new CommandError('usage', 'an archive is not for a terminal', {
      hint: 'give --output FILE, or redirect it',
    })
  const cluster = await openVolumeCluster(context)
  const volume = await requireVolume(cluster, name, on)
  const archive = withProgress(
    readConsistently(await openHostAccess(cluster, volume.host_id), volume, context),
    'exported',
    context,
  )
  if (output === '-') for await (const chunk of archive) await context.out.pass(chunk)
  else await saveArchive(archive, resolve(context.cwd, output))
}

async function* readConsistently(
  access: HostAccess,
  { name, state, copy_of }: ListedVolume,
  context: OperationContext,
) {
  const { signal, err } = context
  if (state === 'stage' || state === 'incoming' || state === 'export')
    throw new CommandError('conflict', `${name} may be incomplete`, {
      hint: `export ${copy_of} instead`,
    })
  if (!(await findVolume(access.docker, name)))
    throw new CommandError('not-found', `${name} is gone from ${access.name}`)
  if (copy_of) {
    const folder = state === 'superseded' ? '' : await findStandbyCopy(access, [name])
    if (folder === undefined) throw new CommandError('conflict', `${name} has no complete copy`)
    return yield* readArchive(access, name, `${folder}`, signal)
  }
  err.line(printable(`making a consistent copy of ${name} on ${access.name}`))
  const snapshot = copyName(name, 'export', await access.request('snapshot', { volume: name }))
  try {
    yield* readArchive(access, snapshot, '', signal)
  } finally {
    await discardCopy(access, snapshot)
  }
}

/** An earlier archive of that name stays until this one is complete. */
const saveArchive = async (archive: AsyncIterable<Uint8Array>, path: string): Promise<void> => {
  const partial = `${path}.partial`
  const file = createWriteStream(partial, { mode: 0o600, flush: true })
  // Before any service is paused.
  await once(file, 'open').catch((error: unknown) => {
    throw new CommandError('failed', `cannot write ${path}: ${describeError(error)}`)
  })
  try {
    await pipeline(archive, file)
    await rename(partial, path)
  } finally {
    await rm(partial, { force: true })
  }
}
