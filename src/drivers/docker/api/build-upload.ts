import { compress, countBytes, MEGABYTE } from '../transfer/streams.ts'
import type { EngineConnection } from '../transport/connection.ts'

/** Node.js, most of the image `serfnode`, is 45 MB at this level, and 50 MB at level 1. */
const GZIP_LEVEL = 6

/**
 * The tar stream of a build context as it is sent: compressed, if it crosses a network. Each megabyte
 * is reported. `onSent` counts what BuildKit requests from folders instead.
 */
export const prepareUpload = (
  tar: AsyncIterable<unknown>,
  { isRemote }: Pick<EngineConnection, 'isRemote'>,
  report: (progress: { sentMegabytes: number }) => void = () => {},
) => {
  let sent = 0
  const onSent = (bytes: number): void => {
    const before = Math.floor(sent / MEGABYTE)
    sent += bytes
    const sentMegabytes = Math.floor(sent / MEGABYTE)
    if (sentMegabytes > before) report({ sentMegabytes })
  }
  const counted = countBytes(tar as AsyncIterable<Buffer>, onSent)
  return { context: isRemote() ? compress(counted, GZIP_LEVEL) : counted, onSent }
}
