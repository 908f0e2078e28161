// The command's end of an archive: a file, or for `-` a standard stream.
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { addAbortSignal, PassThrough, pipeline as pipe } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { formatSize } from '../../../spec/units.ts'
import type { OperationContext } from '../../context.ts'
import { createTarReader, type TarReader } from './tar-reader.ts'

const GZIP_MAGIC = Buffer.from([0x1f, 0x8b])

/** It may be compressed with gzip. An interrupt also ends a wait for input. */
export const openArchive = async (
  file: string,
  { stdin, cwd, signal }: Pick<OperationContext, 'stdin' | 'cwd' | 'signal'>,
): Promise<TarReader> => {
  const source = file === '-' ? stdin : createReadStream(resolve(cwd, file))
  // An error of a pipeline also ends the iteration.
  const reader = createTarReader(pipe(source, addAbortSignal(signal, new PassThrough()), () => {}))
  return (await reader.peek(GZIP_MAGIC.length)).equals(GZIP_MAGIC)
    ? createTarReader(pipe(reader.rest(), createGunzip(), () => {}))
    : reader
}

/** Lines that are not rewritten stay in the log, so the last of them has the total. */
export async function* withProgress(
  chunks: AsyncIterable<Uint8Array>,
  verb: string,
  { err }: Pick<OperationContext, 'err'>,
  now: () => number = () => performance.now(),
) {
  const progress = createProgress(err)
  const intervalMs = progress.rewrites ? 200 : 10_000
  let [bytes, shownAt, isShown] = [0, now(), false]
  try {
    for await (const chunk of chunks) {
      bytes += chunk.length
      yield chunk
      if (now() - shownAt < intervalMs) continue
      ;[shownAt, isShown] = [now(), true]
      progress.update(`${verb} ${formatSize(bytes)} so far`)
    }
    if (isShown && !progress.rewrites) progress.update(`${verb} ${formatSize(bytes)} in all`)
  } finally {
    progress.done()
  }
}
