import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import type { Docker } from '../../drivers/docker/client.ts'
import { loadMissingLayers } from '../../drivers/docker/transfer/load-missing-layers.ts'
import { type LayerOmission, omitLayers } from '../../drivers/docker/transfer/omit-layers.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import type { OperationContext } from '../context.ts'
import type { LocalImage } from './local-image.ts'
import type { UndoLog } from './undo-log.ts'

/** Level 1 shrinks layers to about 40%; a higher level would only slow down a fast network. */
const GZIP_LEVEL = 1

type ImageTransfer = {
  local: Docker
  remote: Docker
  hostName: string
  progress: Progress
  undo: UndoLog
}

const MEGABYTE = 1e6

const megabytes = (bytes: number): string => `${Math.round(bytes / MEGABYTE)} MB`

/** Passes the chunks through and reports the size of each. */
async function* countBytes(
  bytes: AsyncIterable<Buffer>,
  onChunk: (size: number) => void,
): AsyncGenerator<Buffer> {
  for await (const chunk of bytes) {
    onChunk(chunk.length)
    yield chunk
  }
}

const compress = (bytes: AsyncIterable<Buffer>): AsyncIterable<Buffer> => {
  const gzip = createGzip({ level: GZIP_LEVEL })
  pipeline(bytes, gzip).catch(() => {
    // Whoever reads the stream gets the same error.
  })
  return gzip
}

/** Streams to the remote engine, compressed, those layers of the images that it lacks. */
export const transferImages = async (
  images: readonly LocalImage[],
  { local, remote, hostName, progress, undo }: ImageTransfer,
  { err, signal }: Pick<OperationContext, 'err' | 'signal'>,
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
  let sent = 0
  // One at a time, so that each image finds the layers of those before it.
  for (const { name, image } of images) {
    const save = async (omission: LayerOmission | undefined, until: AbortSignal) => {
      progress.update(`sending ${name} to ${hostName}: Docker is packing it`)
      const whole = await local.saveImages([name], until)
      let read = 0
      const archive = countBytes(
        omission ? omitLayers(whole, image.RootFS.Layers, omission) : whole,
        (size) => {
          read += size
          if (read < MEGABYTE) return
          const share = `${megabytes(read)} of about ${megabytes(image.Size)}`
          progress.update(`sending ${name} to ${hostName}: ${share}`)
        },
      )
      return countBytes(compress(archive), (size) => {
        sent += size
      })
    }
    await loadMissingLayers(remote, { image, name, save }, signal)
  }
  progress.done()
  const seconds = ((performance.now() - started) / 1000).toFixed(1)
  const amount = sent < MEGABYTE ? 'only what it lacked, under 1 MB,' : megabytes(sent)
  err.line(`sent ${names.join(', ')}: ${amount} in ${seconds} s`)
}
