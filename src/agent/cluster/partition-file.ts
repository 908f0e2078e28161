import type { Partition } from '../../cluster/partition/partition.ts'
import { hasContent } from '../../events/files/has-content.ts'
import { describeError } from '../../lib/errors.ts'
import { createFileChangeGuard, replaceFile } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { SHARED_DIR } from '../node/paths.ts'

const PATH = `${SHARED_DIR}/partition.json`

/** Writes the file that children read, when it differs. A failure is logged, not thrown. */
export const createPartitionFile = ({ log, path = PATH }: { log: Logger; path?: string }) => {
  const untouched = createFileChangeGuard([path])
  let last: Partition | undefined
  return async (partition: Partition): Promise<void> => {
    const isNew = partition !== last
    last = partition
    const look = async (): Promise<boolean> => {
      const text = Buffer.from(`${JSON.stringify(partition, null, 2)}\n`)
      const isRight = await hasContent(path, text)
      if (!isRight) await replaceFile(path, text)
      return isRight
    }
    await untouched.unless(look, { isNew }).catch((error: unknown) => {
      log.debug(
        { path, error: describeError(error) },
        'could not write partition.json, trying again',
      )
    })
  }
}
