import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import type { Docker } from '../../drivers/docker/client.ts'
import type { CommandContext } from '../command.ts'
import type { Progress } from '../output/progress.ts'
import type { LocalImage } from './local-image.ts'
import type { UndoLog } from './undo-log.ts'

/** Level 1 shrinks layers to about 40%; a higher level would only slow down a fast network. */
const GZIP_LEVEL = 1
/** The share of the total size between two progress messages. */
const PROGRESS_STEP = { terminal: 0.01, log: 0.25 }

type ImageTransfer = {
  local: Docker
  remote: Docker
  hostName: string
  progress: Progress
  undo: UndoLog
}

const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`

/** Passes the chunks through and reports the running byte count. */
async function* countBytes(
  bytes: AsyncIterable<Buffer>,
  onCount: (size: number) => void,
): AsyncGenerator<Buffer> {
  let size = 0
  for await (const chunk of bytes) {
    size += chunk.length
    onCount(size)
    yield chunk
  }
}

/** Streams images from one engine to another, compressed, without a temporary file. */
export const transferImages = async (
  images: readonly LocalImage[],
  { local, remote, hostName, progress, undo }: ImageTransfer,
  { err, signal }: Pick<CommandContext, 'err' | 'signal'>,
): Promise<void> => {
  if (images.length === 0) return
  const names = images.map(({ name }) => name)
  for (const { name, image } of images) {
    const [previous, existingById] = [
      await remote.inspectImage(name),
      await remote.inspectImage(image.Id),
    ]
    undo.add(`image ${name}`, async () => {
      const current = await remote.inspectImage(name)
      // If the image never arrived, the name still refers to the old one.
      if (!current || current.Id === previous?.Id) return
      if (previous) await remote.tagImage(previous.Id, name)
      else await remote.removeImage(name)
      const untagged = existingById ? undefined : await remote.inspectImage(current.Id)
      if (untagged?.RepoTags.length === 0) await remote.removeImage(untagged.Id)
    })
  }
  const started = performance.now()
  const total = images.reduce((sum, { image }) => sum + image.Size, 0)
  const label = `sending ${names.join(', ')} to ${hostName}`
  const step = total * (progress.rewrites ? PROGRESS_STEP.terminal : PROGRESS_STEP.log)
  let nextReport = 0
  const reportProgress = (size: number): void => {
    if (size < nextReport) return
    nextReport = size + step
    progress.update(`${label}: ${megabytes(size)} of about ${megabytes(total)}`)
  }
  let sent = 0
  const gzip = createGzip({ level: GZIP_LEVEL })
  const packed = pipeline(countBytes(await local.saveImages(names, signal), reportProgress), gzip)
  packed.catch(() => {
    // Handled below: `loadImages` gets the same error from the stream.
  })
  const archive = countBytes(gzip, (size) => {
    sent = size
  })
  await remote.loadImages(archive, signal)
  progress.done()
  const seconds = ((performance.now() - started) / 1000).toFixed(1)
  err.line(`sent ${names.join(', ')}: ${megabytes(sent)} in ${seconds} s`)
}
