import { once } from 'node:events'
import { createReadStream } from 'node:fs'
import { Readable } from 'node:stream'
import { type Pack, pack } from 'tar-stream'

type TarHeader = Parameters<Pack['entry']>[0]

/** Streams the archive that `fill` writes, and fails if that does. */
export const packWith = (fill: (tar: Pack) => Promise<void>): Readable => {
  const tar = pack()
  fill(tar).then(
    () => tar.finalize(),
    (error: Error) => tar.destroy(error),
  )
  return Readable.from(tar)
}

/** Adds a file with this text, or an entry without content: a folder or a link. */
export const addText = (tar: Pack, header: TarHeader, text = ''): Promise<void> =>
  new Promise((resolve, reject) => {
    tar.entry(header, text, (error) => (error ? reject(error) : resolve()))
  })

/** Adds the file at `path`. */
export const addFile = async (
  tar: Pack,
  header: TarHeader & { size: number },
  path: string,
): Promise<void> => {
  if (header.size === 0) return addText(tar, header)
  const entry = tar.entry(header)
  // A file that grows meanwhile, such as a log, is truncated to the size in its header.
  for await (const chunk of createReadStream(path, { end: header.size - 1 })) {
    if (!entry.write(chunk)) await once(entry, 'drain')
  }
  const finished = once(entry, 'finish')
  entry.end(undefined)
  await finished
}
