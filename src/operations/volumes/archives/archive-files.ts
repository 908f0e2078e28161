// The command's end of an archive: a file, or for `-` a standard stream.
import { once } from 'node:events'
import { createReadStream, createWriteStream } from 'node:fs'
import { rename, rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { addAbortSignal, PassThrough, pipeline as pipe } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { formatSize } from '../../../spec/units.ts'
import type { OperationContext, StreamingContext } from '../../context.ts'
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

/** An earlier file of that name stays until this one is complete. */
export const saveArchive = async (
  archive: AsyncIterable<Uint8Array>,
  output: string,
  { out, cwd }: StreamingContext,
): Promise<void> => {
  if (output === '-') {
    for await (const chunk of archive) await out.pass(chunk)
    return
  }
  const path = resolve(cwd, output)
  const partial = `${path}.partial`
  const file = createWriteStream(partial, { mode: 0o600, flush: true })
  // Before any service is paused.
  await once(file, 'open').catch((error: unknown) => {
    throw new CommandError('failed', `cannot write ${path}: ${describeError(error)}`)
  })
  try {
    await pipeline(archive, file)
    await rename(partial, path)
  } finally {
    await rm(partial, { force: true })
  }
}

export async function* withProgress(
  chunks: AsyncIterable<Uint8Array>,
  verb: string,
  { err }: OperationContext,
) {
  const progress = createProgress(err)
  const intervalMs = progress.rewrites ? 200 : 10_000
  let [bytes, shownAt] = [0, performance.now()]
  try {
    for await (const chunk of chunks) {
      bytes += chunk.length
      yield chunk
      if (performance.now() - shownAt < intervalMs) continue
      shownAt = performance.now()
      progress.update(`${verb} ${formatSize(bytes)}`)
    }
  } finally {
    progress.done()
  }
}
