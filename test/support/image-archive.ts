import { randomBytes } from 'node:crypto'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { NATIVE_ARCH, sha256Digest } from './registry-image.ts'

export const toTar = async (files: Record<string, Buffer | string>): Promise<Buffer> => {
  const tar = pack()
  for (const [name, content] of Object.entries(files)) tar.entry({ name }, content)
  tar.finalize()
  return Buffer.concat(await Readable.from(tar).toArray())
}

/** A layer that no other image has, and that does not shrink when it is compressed. */
export const randomLayer = (bytes: number): Promise<Buffer> =>
  toTar({ [randomBytes(4).toString('hex')]: randomBytes(bytes) })

/** What `docker load` takes. */
export const imageArchive = async (
  name: string,
  layers: readonly Buffer[],
  { arch = NATIVE_ARCH, isCompressed = false } = {},
): Promise<AsyncIterable<Buffer>> => {
  const config = JSON.stringify({
    architecture: arch,
    os: 'linux',
    created: '2026-01-01T00:00:00Z',
    config: { Cmd: ['none'] },
    rootfs: { type: 'layers', diff_ids: layers.map(sha256Digest) },
  })
  const files = layers.map((layer, index) => [
    `${index}/layer.tar`,
    isCompressed ? gzipSync(layer) : layer,
  ])
  const manifest = [
    { Config: 'config.json', RepoTags: [name], Layers: files.map(([path]) => path) },
  ]
  const entries = { 'config.json': config, 'manifest.json': JSON.stringify(manifest) }
  return Readable.from([await toTar({ ...Object.fromEntries(files), ...entries })])
}
