// Leaves layers out of the archive that `docker save` writes. Its manifest may come last, and the
// names of its files differ between engines, so a layer is recognised by its content.
import { createHash, randomUUID } from 'node:crypto'
import { open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import type { Extract, Pack } from 'tar-stream'

/** What the receiver of an image does without. */
export type LayerOmission = {
  /** How many layers it has, counted from the image's base. */
  count: number
  /** Their files stay in the archive, but empty. Podman refuses an archive that lacks one. */
  keepsNames: boolean
}

type Bytes = AsyncIterable<Buffer>

/** The classic format, that of Podman, and the OCI layout. The last two name a file by its digest. */
const LAYER_FILE = /^(?:\w+\/layer\.tar|([0-9a-f]{64})\.tar|blobs\/sha256\/([0-9a-f]{64}))$/
const GZIP_MAGIC = Buffer.from([0x1f, 0x8b])

/** A layer that also occurs further up is needed there. */
const omittedDiffIds = (layers: readonly string[], count: number): Set<string> =>
  new Set(layers.slice(0, count).filter((layer) => !layers.includes(layer, count)))

const digestOf = async (bytes: Bytes): Promise<string> => {
  const hash = createHash('sha256')
  for await (const chunk of bytes) hash.update(chunk)
  return `sha256:${hash.digest('hex')}`
}

/** Holds a file of the archive on disk while its digest is unknown. */
const withSpool = async (bytes: Bytes, work: (read: () => Readable) => Promise<void>) => {
  const path = join(tmpdir(), `serfnode-layer-${randomUUID()}`)
  const file = await open(path, 'wx+', 0o600)
  async function* readChunks(): AsyncGenerator<Buffer> {
    for (let position = 0; ; ) {
      const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(1 << 18), { position })
      if (bytesRead === 0) return
      position += bytesRead
      yield buffer.subarray(0, bytesRead)
    }
  }
  try {
    // Without a name, the file does not outlive a process that is killed.
    await rm(path)
    for await (const chunk of bytes) await file.appendFile(chunk)
    await work(() => Readable.from(readChunks(), { objectMode: false }))
  } finally {
    await file.close()
  }
}

const peek = async (bytes: Bytes): Promise<{ isGzip: boolean; all: Bytes }> => {
  const rest = bytes[Symbol.asyncIterator]()
  const first = await rest.next()
  async function* all(): AsyncGenerator<Buffer> {
    for (let next = first; !next.done; next = await rest.next()) yield next.value
  }
  return { isGzip: !first.done && first.value.subarray(0, 2).equals(GZIP_MAGIC), all: all() }
}

const copyEntries = async (
  entries: Extract,
  output: Pack,
  { omitted, keepsNames }: { omitted: ReadonlySet<string>; keepsNames: boolean },
): Promise<void> => {
  for await (const entry of entries) {
    const { header } = entry
    const pass = (bytes: Bytes) => pipeline(bytes, output.entry(header))
    const omit = (): void => void (keepsNames && output.entry({ ...header, size: 0 }, ''))
    if (header.type !== 'file') {
      for await (const _ of entry);
      output.entry(header)
      continue
    }
    const match = LAYER_FILE.exec(header.name)
    const namedDigest = match?.[1] ?? match?.[2]
    const { isGzip, all } = await peek(entry as Bytes)
    if (namedDigest !== undefined && omitted.has(`sha256:${namedDigest}`)) {
      for await (const _ of all);
      omit()
    } else if (!match || (namedDigest !== undefined && !isGzip)) {
      await pass(all)
    } else {
      await withSpool(all, async (read) => {
        const diffId = await (isGzip
          ? pipeline(read(), createGunzip(), digestOf)
          : digestOf(read()))
        return omitted.has(diffId) ? omit() : pass(read())
      })
    }
  }
  output.finalize()
}

/** `archive` holds one image, and `layers` are its diff ids. Layers in zstd format are never left out. */
export async function* omitLayers(
  archive: Bytes,
  layers: readonly string[],
  { count, keepsNames }: LayerOmission,
): AsyncGenerator<Buffer> {
  const omitted = omittedDiffIds(layers, count)
  if (omitted.size === 0) return yield* archive
  const tar = await import('tar-stream')
  const [input, output] = [tar.extract(), tar.pack()]
  Promise.all([
    pipeline(archive, input),
    copyEntries(input, output, { omitted, keepsNames }),
  ]).catch((error: Error) => output.destroy(error))
  try {
    yield* output as Bytes
  } finally {
    input.destroy()
  }
}
