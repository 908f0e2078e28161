import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import type { Docker } from '../../drivers/docker/client.ts'
import type { CommandContext } from '../command.ts'
import type { Progress } from '../output/progress.ts'
import type { LocalImage } from './local-image.ts'
import type { UndoLog } from './undo-log.ts'

/** Layers compress to two fifths; more effort would only hold up a fast network. */
const LEVEL = 1
const SAY_EVERY = { terminal: 0.01, log: 0.25 }

type Work = { here: Docker; there: Docker; at: string; progress: Progress; undo: UndoLog }

const megabytes = (bytes: number): string => `${Math.round(bytes / 1e6)} MB`

/** Reports how many bytes have passed so far. */
async function* counted(
  bytes: AsyncIterable<Buffer>,
  tell: (size: number) => void,
): AsyncGenerator<Buffer> {
  let size = 0
  for await (const chunk of bytes) {
    size += chunk.length
    tell(size)
    yield chunk
  }
}

/** Hands images from one engine to another, compressed, without a file in between. */
export const transferImages = async (
  images: readonly LocalImage[],
  { here, there, at, progress, undo }: Work,
  { err, signal }: Pick<CommandContext, 'err' | 'signal'>,
): Promise<void> => {
  if (images.length === 0) return
  const names = images.map(({ name }) => name)
  for (const { name, image } of images) {
    const [before, had] = [await there.inspectImage(name), await there.inspectImage(image.Id)]
    undo.add(`image ${name}`, async () => {
      const now = await there.inspectImage(name)
      // If the image did not arrive, the name still leads to the old one.
      if (!now || now.Id === before?.Id) return
      if (before) await there.tagImage(before.Id, name)
      else await there.removeImage(name)
      const left = had ? undefined : await there.inspectImage(now.Id)
      if (left?.RepoTags.length === 0) await there.removeImage(left.Id)
    })
  }
  const started = performance.now()
  const total = images.reduce((sum, { image }) => sum + image.Size, 0)
  const what = `sending ${names.join(', ')} to ${at}`
  const step = total * (progress.rewrites ? SAY_EVERY.terminal : SAY_EVERY.log)
  let next = 0
  const tell = (size: number): void => {
    if (size < next) return
    next = size + step
    progress.update(`${what}: ${megabytes(size)} of about ${megabytes(total)}`)
  }
  let sent = 0
  const gzip = createGzip({ level: LEVEL })
  const packed = pipeline(counted(await here.saveImages(names, signal), tell), gzip)
  packed.catch(() => {
    // The reader of the archive gets the same error.
  })
  const archive = counted(gzip, (size) => {
    sent = size
  })
  await there.loadImages(archive, signal)
  progress.done()
  const seconds = ((performance.now() - started) / 1000).toFixed(1)
  err.line(`sent ${names.join(', ')}: ${megabytes(sent)} in ${seconds} s`)
}
