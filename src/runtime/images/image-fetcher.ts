import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { createKeyedJobs } from '../keyed-jobs.ts'
import { findImage, type ImageIdentity } from './find-image.ts'

type RemoteImageSource = { name: string; docker: Pick<Docker, 'inspectImage' | 'saveImages'> }

export type ImageFetcherOptions = {
  docker: Pick<Docker, 'inspectImage' | 'pullImage' | 'loadImages' | 'tagImage'>
  /** The engines of the other live hosts. */
  remoteEngines(): RemoteImageSource[]
  /** A fetch has made progress, failed or finished. */
  onChange(): void
  log: Logger
  signal: AbortSignal
}

export type ImageFetchProgress = {
  /** For example `image shop-web (12 of 80 MB from h2)`. */
  description: string
  /** It has failed so often that nobody should wait for it. */
  isStuck: boolean
}

type ImageFetch = { identity: ImageIdentity; progress: ImageFetchProgress }

const FETCH_BACKOFF = { firstMs: 1_000, maxMs: 30_000 }
const STUCK_AFTER_FAILURES = 4
const PROGRESS_INTERVAL_MS = 1_000
const REGISTRY_IDLE_MS = 15_000

/**
 * Fetches the images that this engine is missing: from their registry, or else from another host.
 */
export const createImageFetcher = (options: ImageFetcherOptions) => {
  const { docker, log, onChange } = options

  /**
   * Pulls only by digest: a registry may hold another image under the name of a locally built one.
   */
  const pull = async (identity: ImageIdentity, signal: AbortSignal) => {
    const { image, image_digest, image_platform: platform } = identity
    if (image_digest === undefined) return
    await docker
      .pullImage(image_digest, {
        signal,
        idleTimeoutMs: REGISTRY_IDLE_MS,
        ...(platform && { platform }),
      })
      .catch(async (error) => {
        // The pull is aborted as soon as the engine has the image, which may be before its stream
        // ends.
        if (!(await docker.inspectImage(image_digest))) throw error
      })
    if (!image.includes('@')) await docker.tagImage(image_digest, image)
  }

  const setDetail = ({ identity, progress }: ImageFetch, detail: string): void => {
    progress.description = `image ${identity.image} (${detail})`
    onChange()
  }

  /** Resolves to whether the image is here afterwards. */
  const copyFrom = async (
    remote: RemoteImageSource,
    job: ImageFetch,
    signal: AbortSignal,
  ): Promise<boolean> => {
    const remoteName = await findImage(remote.docker, job.identity)
    if (remoteName === undefined) return false
    const total = toMegabytes((await remote.docker.inspectImage(remoteName))?.Size ?? 0)
    const onBytes = (bytes: number) =>
      setDetail(job, `${Math.min(total, toMegabytes(bytes))} of ${total} MB from ${remote.name}`)
    const archive = await remote.docker.saveImages([remoteName], signal)
    await docker.loadImages(withProgress(archive, onBytes), signal)
    return Boolean(await findImage(docker, job.identity))
  }

  const fetchOnce = async (job: ImageFetch, signal: AbortSignal): Promise<void> => {
    const problems: string[] = []
    await pull(job.identity, signal).catch((error: unknown) => problems.push(describeError(error)))
    if (await findImage(docker, job.identity)) return
    for (const remote of options.remoteEngines()) {
      try {
        if (await copyFrom(remote, job, signal)) return
      } catch (error) {
        problems.push(`${remote.name}: ${describeError(error)}`)
      }
    }
    throw new Error(problems.join('; ') || 'no host that is up has it; build it with: serfnode up')
  }

  const fetchWithRetries = async (job: ImageFetch, signal: AbortSignal): Promise<void> => {
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        await fetchOnce(job, signal)
        log.info({}, `fetched image ${job.identity.image}`)
        jobs.forget(job.identity.image_id)
        return onChange()
      } catch (error) {
        job.progress.isStuck = failures >= STUCK_AFTER_FAILURES
        setDetail(job, describeError(error))
        await pause(backoffMs(failures, FETCH_BACKOFF), signal)
      }
    }
  }
  const jobs = createKeyedJobs(fetchWithRetries, options.signal)

  return {
    /** Fetches these images and cancels all other fetches. Returns the progress by image id. */
    sync: (images: readonly ImageIdentity[]): ReadonlyMap<string, ImageFetchProgress> => {
      const fetches = new Map<string, ImageFetch>()
      for (const identity of images) {
        const progress = { description: `image ${identity.image}`, isStuck: false }
        if (!fetches.has(identity.image_id)) fetches.set(identity.image_id, { identity, progress })
      }
      jobs.sync(fetches)
      return new Map(
        jobs.items().map(({ identity, progress }) => [identity.image_id, { ...progress }]),
      )
    },
  }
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
