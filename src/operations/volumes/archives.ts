// Streams a volume as a tar archive from and to an engine.
import { pipeline, Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { finished } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { createProgress } from '../../lib/terminal/progress.ts'
import { startAttachedHelper } from '../../runtime/attached-helper.ts'
import type { VolumeEngine } from '../../runtime/volumes/copies/copy-volumes.ts'
import { toVolumeAccess, volumePath } from '../../runtime/volumes/copies/workspace.ts'
import { formatSize } from '../../spec/units.ts'
import type { OperationContext } from '../context.ts'

const TAR = 'tar --numeric-owner --acls --xattrs --xattrs-include=\'*\' -C "$1"'
/** tar accepts an archive that was cut off between two files. With -R it says whether it saw the end mark. */
const UNPACK = `end=$(${TAR} --warning=no-timestamp -xpR)
case $end in *'Block of NULs'*) ;; *) echo 'the input is no complete tar archive' >&2; exit 1 ;; esac
cat >/dev/null
sync -f "$1"`

export async function* readArchive(
  { docker, image }: VolumeEngine,
  volume: string,
  folder: string,
  signal: AbortSignal,
): AsyncGenerator<Buffer> {
  const command = [
    'sh',
    '-c',
    `exec ${TAR} --sparse --warning=no-file-ignored -c .`,
    'sh',
    `${volumePath(volume)}/${folder}`,
  ]
  const helper = await startAttachedHelper(
    docker,
    { purpose: 'export', image, command, host: toVolumeAccess({ read: [volume] }) },
    signal,
  )
  try {
    yield* helper.output
  } finally {
    await helper.close()
  }
}

/** The archive may be compressed with gzip. */
export const writeArchive = async (
  { docker, image }: VolumeEngine,
  volume: string,
  archive: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<void> => {
  const command = ['sh', '-ec', UNPACK, 'sh', volumePath(volume)]
  const helper = await startAttachedHelper(
    docker,
    { purpose: 'import', image, command, host: toVolumeAccess({ write: [volume] }) },
    signal,
  )
  const source = Readable.from(decompress(archive), { objectMode: false })
  try {
    source.pipe(helper.input)
    await Promise.all([text(helper.output), finished(source)])
  } finally {
    source.destroy()
    await helper.close()
  }
}

async function* decompress(archive: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const chunks = archive[Symbol.asyncIterator]()
  const { value: first = new Uint8Array() } = await chunks.next()
  const all = async function* () {
    yield first
    yield* { [Symbol.asyncIterator]: () => chunks }
  }
  // An error of the pipeline also ends the iteration.
  yield* first[0] === 0x1f && first[1] === 0x8b ? pipeline(all(), createGunzip(), () => {}) : all()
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
