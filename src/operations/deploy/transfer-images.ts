import type { Docker } from '../../drivers/docker/client.ts'
import { loadMissingLayers } from '../../drivers/docker/transfer/load-missing-layers.ts'
import { type LayerOmission, omitLayers } from '../../drivers/docker/transfer/omit-layers.ts'
import {
  compress,
  countBytes,
  MEGABYTE,
  toMegabytes,
} from '../../drivers/docker/transfer/streams.ts'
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
  /** Tried first. Resolves to the bytes sent, or to undefined if the image has not arrived. */
  sendDirectly?: ((image: LocalImage) => Promise<number | undefined>) | undefined
}

const megabytes = (bytes: number): string => `${toMegabytes(bytes)} MB`

/** Streams to the remote engine, compressed, those layers of the images that it lacks. */
export const transferImages = async (
  images: readonly LocalImage[],
  { local, remote, hostName, progress, undo, sendDirectly }: ImageTransfer,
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
      return countBytes(compress(archive, GZIP_LEVEL), (size) => {
        sent += size
      })
    }
    const sentDirectly = await sendDirectly?.({ name, image })
    if (sentDirectly === undefined) await loadMissingLayers(remote, { image, name, save }, signal)
    else sent += sentDirectly
  }
  progress.done()
  const seconds = ((performance.now() - started) / 1000).toFixed(1)
  const amount = sent < MEGABYTE ? 'only what it lacked, under 1 MB,' : megabytes(sent)
  err.line(`sent ${names.join(', ')}: ${amount} in ${seconds} s`)
}
