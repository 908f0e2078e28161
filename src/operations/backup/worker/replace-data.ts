// Overwrites mounted paths and databases with parts of a backup.
import { posix } from 'node:path'
import { CommandError } from '../../../lib/command-error.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { runAttachedHelper } from '../../../runtime/attached-helper.ts'
import { createCopyVolume } from '../../../runtime/volumes/copies/copy-volumes.ts'
import {
  FOLDER_PATH,
  toVolumeAccess,
  volumePath,
} from '../../../runtime/volumes/copies/workspace.ts'
import { COPIED_FILE_NAME, isCopiedFile, toCopiedName } from '../../../spec/service/copied-paths.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import { discardCopies, leaseCopies, newTransferId } from '../../volumes/archives/archive-host.ts'
import { writeArchive } from '../../volumes/archives/volume-tar.ts'
import { openHostAccess, openVolumeCluster } from '../../volumes/host-access.ts'
import type { PathRestore, WorkerRequests } from '../worker-protocol.ts'
import { loadDump } from './service-commands.ts'
import { readPart } from './verify-parts.ts'
import type { WorkerContext } from './worker-context.ts'

const REPLACE_PATH = embedScript('./replace-path.sh', import.meta.url)

export const replaceData = async (
  { paths, dumps }: WorkerRequests['replace'],
  context: WorkerContext,
): Promise<undefined> => {
  const replace = async (what: string, work: Promise<void>): Promise<void> => {
    await work.catch((cause: unknown) => {
      throw new CommandError('failed', `restore ${what}`, { cause })
    })
    context.err.line(`restored ${what}`)
  }
  for (const path of paths) await replace(path.entry, replacePath(path, context))
  for (const part of dumps) await replace(`the dump of ${part.services}`, loadDump(part, context))
}

/** The archive is first unpacked into a volume, where its entries can reach nothing else. */
const replacePath = async (
  { part, host, entry }: PathRestore,
  context: WorkerContext,
): Promise<void> => {
  const access = await openHostAccess(await openVolumeCluster(context), host)
  const [id, ended] = [newTransferId(), new AbortController()]
  const volume = copyName(toCopiedName(entry), 'incoming', id)
  leaseCopies(access, id, ended.signal)
  try {
    await createCopyVolume(access.docker, volume, {})
    await writeArchive(access, { volume }, readPart(part, 'restored', context), context.signal)
    const [folder, ...target] = isCopiedFile(entry)
      ? [posix.dirname(entry), `${FOLDER_PATH}/${posix.basename(entry)}`, COPIED_FILE_NAME]
      : [entry, FOLDER_PATH]
    const command = ['sh', '-c', REPLACE_PATH, 'sh', volumePath(volume), ...target]
    // Unlike a mount, a bind creates the folder on a new host.
    const mounts = { ...toVolumeAccess({ read: [volume] }), Binds: [`${folder}:${FOLDER_PATH}`] }
    await runAttachedHelper(
      access.docker,
      { purpose: 'import', image: access.image, command, host: mounts },
      context.signal,
    )
  } finally {
    await discardCopies(access, [volume])
    ended.abort()
  }
}
