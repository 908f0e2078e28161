import { CommandError } from '../../../lib/command-error.ts'
import { embedScript } from '../../../lib/embed-script.ts'
import { runAttachedHelper } from '../../../runtime/attached-helper.ts'
import type { VolumeEngine } from '../../../runtime/volumes/copies/copy-volumes.ts'
import { toVolumeAccess, volumePath } from '../../../runtime/volumes/copies/workspace.ts'

/**
 * Before a volume in use is shared by hosts. Such a database could not be opened afterwards, so this spares the
 * outage. `entry` is the plain volume, or the folder in which it is mounted.
 */
export const refuseLocalDatabase = async (
  { docker, image }: VolumeEngine,
  { volume, entry }: { volume: string; entry: string },
  signal: AbortSignal,
): Promise<void> => {
  const script = embedScript('./find-local-database.sh', import.meta.url)
  const command = ['sh', '-c', script, 'sh', volumePath(entry)]
  const host = toVolumeAccess({ read: [entry] })
  const file = await runAttachedHelper(docker, { purpose: 'scan', image, command, host }, signal)
  if (file === '') return
  throw new CommandError(
    'conflict',
    `${volume} has the SQLite database ${file}, whose write-ahead log works on only one host`,
    {
      hint: 'give each service that mounts the volume one replica, or move the database into a volume of its own; if no service opens that file, run down, and then up',
    },
  )
}
