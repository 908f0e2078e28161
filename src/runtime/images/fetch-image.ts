// One attempt to get an image: from its registry, or else from another host.
import type { Docker } from '../../drivers/docker/client.ts'
import type { RegistryCredentials } from '../../drivers/docker/credentials.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import {
  type ImageReceiver,
  loadMissingLayers,
} from '../../drivers/docker/transfer/load-missing-layers.ts'
import type { LayerOmission } from '../../drivers/docker/transfer/omit-layers.ts'
import { describeError } from '../../lib/errors.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { fetchedTag } from './fetched-tag.ts'
import { engineArchitecture, findImage, findRunnableCopy, mayRunImage } from './find-image.ts'

export type RemoteImageSource = {
  name: string
  docker: Pick<Docker, 'inspectImage' | 'saveImages'>
  /** An archive from which that host has left layers out before they cross the network. */
  savePart?(id: string, omit: LayerOmission, signal: AbortSignal): Promise<AsyncIterable<Buffer>>
}

export type ImageSources = {
  /** The other live hosts. */
  remoteEngines(): RemoteImageSource[]
  /** The login that a user's `up` has lent for this digest. */
  findLogin?(digest: string, signal: AbortSignal): Promise<RegistryCredentials | undefined>
}

export type FetchOptions = ImageSources & {
  docker: ImageReceiver & Pick<Docker, 'pullImage' | 'tagImage'>
  /** For example `12 of at most 80 MB from h2`: layers that this host has are not sent. */
  onProgress(detail: string): void
  signal: AbortSignal
}

const PROGRESS_INTERVAL_MS = 1_000
const REGISTRY_IDLE_MS = 15_000

/** Pulls only by digest: a registry may hold another image under the name of a locally built one. */
const pull = async (identity: ImageIdentity, options: FetchOptions): Promise<boolean> => {
  const { docker, findLogin, signal } = options
  const { image_digest: digest, image_platform: platform } = identity
  if (digest === undefined) return false
  const control = { signal, idleTimeoutMs: REGISTRY_IDLE_MS, ...(platform && { platform }) }
  await docker.pullImage(digest, control).catch(async (error: unknown) => {
    // Some registries say of a private image that it does not exist.
    const isRefused = isDockerError(error, 'denied') || isDockerError(error, 'not-found')
    const credentials = isRefused ? await findLogin?.(digest, signal) : undefined
    if (!credentials) throw error
    await docker.pullImage(digest, { ...control, credentials })
  })
  await docker.tagImage(digest, fetchedTag(identity))
  const image = await docker.inspectImage(digest)
  if (!image || (await mayRunImage(docker, image, identity))) return image !== undefined
  const arch = await engineArchitecture(docker)
  throw new Error(`its registry has it for ${image.Architecture}, and this host is ${arch}`)
}

const copyFrom = async (
  remote: RemoteImageSource,
  identity: ImageIdentity,
  { docker, onProgress, signal }: FetchOptions,
): Promise<boolean> => {
  const { image } = (await findRunnableCopy(remote.docker, identity, docker)) ?? {}
  if (!image) return false
  const total = toMegabytes(image.Size)
  const onBytes = (bytes: number): void =>
    onProgress(
      toMegabytes(bytes) === 0
        ? `${remote.name} is packing the missing layers`
        : `${Math.min(total, toMegabytes(bytes))} of at most ${total} MB from ${remote.name}`,
    )
  // By id, so that the archive has no name, which would replace one that a user has set here.
  const save = async (omission: LayerOmission | undefined, until: AbortSignal) => {
    const part = omission && (await remote.savePart?.(image.Id, omission, until))
    return withProgress(part ?? (await remote.docker.saveImages([image.Id], until)), onBytes)
  }
  const loaded = await loadMissingLayers(docker, { image, name: identity.image, save }, signal)
  await docker.tagImage(loaded.Id, fetchedTag(identity))
  return (await findImage(docker, identity)) !== undefined
}

/** Rejects with what went wrong at each source. */
export const fetchImage = async (identity: ImageIdentity, options: FetchOptions): Promise<void> => {
  const problems: string[] = []
  const note = (source: string) => (error: unknown) => {
    options.signal.throwIfAborted()
    problems.push(`${source}${describeError(error)}`)
  }
  if (await pull(identity, options).catch(note(''))) return
  for (const remote of options.remoteEngines()) {
    if (await copyFrom(remote, identity, options).catch(note(`${remote.name}: `))) return
  }
  throw new Error(problems.join('; ') || 'no host that is up has it; repeat up to build it')
}

const toMegabytes = (bytes: number): number => Math.round(bytes / 1e6)

async function* withProgress(chunks: AsyncIterable<Buffer>, onBytes: (bytes: number) => void) {
  let bytes = 0
  let reportedAt = Number.NEGATIVE_INFINITY
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (performance.now() - reportedAt > PROGRESS_INTERVAL_MS) {
      reportedAt = performance.now()
      onBytes(bytes)
    }
    yield chunk
  }
}
