import type { Partition } from '../../cluster/partition/partition.ts'
import { hasContent } from '../../events/files/has-content.ts'
import { describeError } from '../../lib/errors.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import { replaceFile } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { SHARED_DIR } from '../node/paths.ts'

const PARTITION_FILE = `${SHARED_DIR}/partition.json`

/** Writes partition.json for the children if its content differs. Logs failures and never throws. */
export const createPartitionFile = ({
  log,
  path = PARTITION_FILE,
}: {
  log: Logger
  path?: string
}) => {
  const changeGuard = createFileChangeGuard([path])
  let last: Partition | undefined
  const write = async (partition: Partition): Promise<void> => {
    const isNew = partition !== last
    last = partition
    const ensureContent = async (): Promise<boolean> => {
      const text = Buffer.from(`${JSON.stringify(partition, null, 2)}\n`)
      const isCurrent = await hasContent(path, text)
      if (!isCurrent) await replaceFile(path, text)
      return isCurrent
    }
    await changeGuard.runIfChanged(ensureContent, { isNew }).catch((error: unknown) => {
      log.debug(
        { path, error: describeError(error) },
        'could not write partition.json, trying again',
      )
    })
  }
  return { write, watchFile: changeGuard.watch }
}
