import { describeError } from '../../lib/errors.ts'
import { createKeyedJobs } from '../../lib/keyed-jobs.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import type { ImageIdentity } from '../../spec/service/image-identity.ts'
import { describeIdentity, isCopyIdentity } from '../../spec/service/mounted-paths.ts'
import { type FetchOptions, fetchImage } from './fetch-image.ts'

type FetchControl = Pick<FetchOptions, 'onProgress' | 'signal'>

export type ImageFetcherOptions = Omit<FetchOptions, 'onProgress'> & {
  /** One attempt to get a copy of project files. */
  fetchCopy?(hash: string, control: FetchControl): Promise<void>
  /** The image is here. Its fetch lasts until this has resolved. */
  onFetched?(identity: ImageIdentity): Promise<void>
  /** A fetch has made progress, failed or finished. */
  onChange(): void
  log: Logger
}

export type ImageFetchProgress = {
  /** For example `image shop-web (12 of at most 80 MB from h2)`. */
  description: string
  /** It has failed so often that nobody should wait for it. */
  isStuck: boolean
}

type ImageFetch = {
  identity: ImageIdentity
  progress: ImageFetchProgress
  state: 'waiting' | 'attempting' | 'done'
}

const FETCH_BACKOFF = { firstMs: 1_000, maxMs: 30_000 }
const STUCK_AFTER_FAILURES = 4

/** Fetches the images that this engine is missing, each until it succeeds. */
export const createImageFetcher = (options: ImageFetcherOptions) => {
  const { remoteEngines, findLogin, docker, log, onChange } = options

  const setDetail = ({ identity, progress }: ImageFetch, detail: string): void => {
    progress.description = `${describeIdentity(identity)} (${detail})`
    onChange()
  }

  const attempt = async (identity: ImageIdentity, control: FetchControl): Promise<void> => {
    if (options.fetchCopy && isCopyIdentity(identity))
      return options.fetchCopy(identity.image_mark, control)
    await fetchImage(identity, { remoteEngines, findLogin, docker, ...control })
    await options.onFetched?.(identity)
  }

  const fetchWithRetries = async (job: ImageFetch, signal: AbortSignal): Promise<void> => {
    const onProgress = (detail: string): void => setDetail(job, detail)
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        job.state = 'attempting'
        await attempt(job.identity, { onProgress, signal })
        log.info({}, `fetched ${describeIdentity(job.identity)}`)
        job.state = 'done'
        return onChange()
      } catch (error) {
        job.state = 'waiting'
        job.progress.isStuck = failures >= STUCK_AFTER_FAILURES
        setDetail(job, describeError(error))
        await pause(backoffMs(failures, FETCH_BACKOFF), signal)
      }
    }
  }
  const jobs = createKeyedJobs(fetchWithRetries, options.signal)

  return {
    /**
     * Fetches the `missing` images and cancels all other fetches. An engine shows an image before
     * it is checked and named, so an attempt for one of the `present` goes on. Returns the
     * progress by image id.
     */
    sync: (
      missing: readonly ImageIdentity[],
      present: readonly ImageIdentity[] = [],
    ): ReadonlyMap<string, ImageFetchProgress> => {
      const isFinishing = ({ image_id }: ImageIdentity): boolean =>
        jobs.items().some((job) => job.state !== 'waiting' && job.identity.image_id === image_id)
      const fetches = new Map<string, ImageFetch>()
      for (const identity of [...missing, ...present.filter(isFinishing)]) {
        const progress = { description: describeIdentity(identity), isStuck: false }
        if (!fetches.has(identity.image_id))
          fetches.set(identity.image_id, { identity, progress, state: 'waiting' })
      }
      jobs.sync(fetches)
      const listed = jobs.items()
      // A finished fetch is listed once more, because the caller may have looked before it ended.
      for (const { identity } of listed.filter(({ state }) => state === 'done')) {
        jobs.forget(identity.image_id)
        onChange()
      }
      return new Map(listed.map(({ identity, progress }) => [identity.image_id, { ...progress }]))
    },
  }
}
