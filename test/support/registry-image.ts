import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'

export type RegistryImage = {
  /** The content of its file /from. */
  text: string
  /** It runs this machine's `sleep`, whichever architecture it claims. */
  runs?: boolean
  /** Publishes an index with an image for each architecture. */
  arches?: readonly string[]
}

export const NATIVE_ARCH = process.arch === 'x64' ? 'amd64' : process.arch
export const FOREIGN_ARCH = NATIVE_ARCH === 'amd64' ? 'arm64' : 'amd64'

const SLEEP = '/bin/sleep'
const MANIFEST = 'distribution.manifest.v2+json'

export const sha256Digest = (data: Buffer): string =>
  `sha256:${createHash('sha256').update(data).digest('hex')}`

const mediaType = (name: string): string => `application/vnd.docker.${name}`

const describe = (data: Buffer, type: string) => ({
  mediaType: mediaType(type),
  size: data.length,
  digest: sha256Digest(data),
})

const toJson = (value: object): Buffer => Buffer.from(JSON.stringify(value))

const createLayer = async ({ text, runs }: RegistryImage): Promise<Buffer> => {
  const tar = pack()
  tar.entry({ name: 'from' }, text)
  const programs = runs ? [SLEEP, ...String(execFileSync('ldd', [SLEEP])).match(/\/\S+/g)!] : []
  for (const path of programs) tar.entry({ name: path.slice(1), mode: 0o755 }, readFileSync(path))
  tar.finalize()
  const chunks: Buffer[] = []
  for await (const chunk of tar) chunks.push(chunk as Buffer)
  return Buffer.concat(chunks)
}

/** The layer, configurations and manifests of an image. The last is what its tag points to. */
export const createImageBlobs = async (image: RegistryImage): Promise<Buffer[]> => {
  const tar = await createLayer(image)
  const layer = gzipSync(tar, { level: 1 })
  const variants = (image.arches ?? [NATIVE_ARCH]).map((architecture) => {
    const platform = { architecture, os: 'linux' }
    const config = toJson({
      ...platform,
      config: image.runs ? { Cmd: [SLEEP, '1d'], StopSignal: 'SIGKILL' } : {},
      rootfs: { type: 'layers', diff_ids: [sha256Digest(tar)] },
    })
    const manifest = toJson({
      schemaVersion: 2,
      mediaType: mediaType(MANIFEST),
      config: describe(config, 'container.image.v1+json'),
      layers: [describe(layer, 'image.rootfs.diff.tar.gzip')],
    })
    return { platform, config, manifest }
  })
  const index = toJson({
    schemaVersion: 2,
    mediaType: mediaType('distribution.manifest.list.v2+json'),
    manifests: variants.map(({ platform, manifest }) => ({
      ...describe(manifest, MANIFEST),
      platform,
    })),
  })
  const parts = variants.flatMap(({ config, manifest }) => [config, manifest])
  return [layer, ...parts, ...(image.arches ? [index] : [])]
}
