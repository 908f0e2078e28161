import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { findImage, type ImageIdentity } from './find-image.ts'

export type ImageFetcherOptions = {
  docker: Pick<Docker, 'inspectImage' | 'pullImage' | 'loadImages' | 'tagImage'>
  /** The engines of the other hosts that are there. */
  others(): { name: string; docker: Pick<Docker, 'inspectImage' | 'saveImages'> }[]
  onChange(): void
  log: Logger
  signal: AbortSignal
}

/** `isStuck`: it has failed so often that nobody should wait for it. */
export type ImageFetchProgress = { doing: string; isStuck: boolean }

const RETRY = { firstMs: 1_000, maxMs: 30_000 }
const [STUCK_AFTER, PROGRESS_MS, REGISTRY_MS] = [4, 1_000, 15_000]

const megabytes = (bytes: number): number => Math.round(bytes / 1e6)

/** Gets images that this engine lacks: from their registry, else from another host. */
export const createImageFetcher = (options: ImageFetcherOptions) => {
  const { docker, log, onChange } = options
  const running = new Map<string, { end: AbortController; state: ImageFetchProgress }>()

  /** By its digest alone: a registry may have another image by the name of one that was built here. */
  const pull = async ({ image, image_digest }: ImageIdentity, signal: AbortSignal) => {
    if (image_digest === undefined) return
    await docker.pullImage(image_digest, { signal, quietMs: REGISTRY_MS }).catch(async (error) => {
      // The pull is ended as soon as the engine has the image, which may be before its last line.
      if (!(await docker.inspectImage(image_digest))) throw error
    })
    if (!image.includes('@')) await docker.tagImage(image_digest, image)
  }

  const get = async (wanted: ImageIdentity, show: (how: string) => void, signal: AbortSignal) => {
    const problems: string[] = []
    await pull(wanted, signal).catch((error: unknown) => problems.push(describeError(error)))
    if (await findImage(docker, wanted)) return
    for (const { name, docker: other } of options.others()) {
      try {
        const there = await findImage(other, wanted)
        if (there === undefined) continue
        const total = megabytes((await other.inspectImage(there))?.Size ?? 0)
        const onBytes = (bytes: number) =>
          show(`${Math.min(total, megabytes(bytes))} of ${total} MB from ${name}`)
        await docker.loadImages(counted(await other.saveImages([there], signal), onBytes), signal)
        if (await findImage(docker, wanted)) return
      } catch (error) {
        problems.push(`${name}: ${describeError(error)}`)
      }
    }
    throw new Error(problems.join('; ') || 'no host that is up has it; build it with: serfnode up')
  }

  const keepTrying = async (
    wanted: ImageIdentity,
    state: ImageFetchProgress,
    signal: AbortSignal,
  ) => {
    const show = (how: string): void => {
      state.doing = `image ${wanted.image} (${how})`
      onChange()
    }
    for (let failures = 0; !signal.aborted; failures++) {
      try {
        await get(wanted, show, signal)
        log.info({}, `image ${wanted.image} has arrived`)
        running.delete(wanted.image_id)
        return onChange()
      } catch (error) {
        state.isStuck = failures >= STUCK_AFTER
        show(describeError(error))
        await pause(backoffMs(failures, RETRY), signal)
      }
    }
  }

  return {
    /** Fetches these, and no others any more. Gives how far each is, by the image's id. */
    want: (images: readonly ImageIdentity[]): ReadonlyMap<string, ImageFetchProgress> => {
      for (const [id, { end }] of running) {
        if (images.some(({ image_id }) => image_id === id)) continue
        end.abort()
        running.delete(id)
      }
      for (const one of images) {
        if (running.has(one.image_id)) continue
        const end = new AbortController()
        const state = { doing: `image ${one.image}`, isStuck: false }
        running.set(one.image_id, { end, state })
        void keepTrying(one, state, AbortSignal.any([options.signal, end.signal]))
      }
      return new Map([...running].map(([id, { state }]) => [id, { ...state }]))
    },
  }
}

async function* counted(chunks: AsyncIterable<Buffer>, onBytes: (bytes: number) => void) {
  let [bytes, shownAt] = [0, Number.NEGATIVE_INFINITY]
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (performance.now() - shownAt > PROGRESS_MS) {
      shownAt = performance.now()
      onBytes(bytes)
    }
    yield chunk
  }
}
