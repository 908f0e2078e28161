import { Readable } from 'node:stream'
import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { readProgress } from '../transport/progress.ts'

/** On a busy disk the engine may process layers for a long time before it sends anything. */
const IDLE_TIMEOUT_MS = 5 * 60_000

/** Two blocks of zeros end a tar archive. */
const EMPTY_TAR_BYTES = 1024

const classifyError = () => ({ code: 'server' as const })

export type ImageArchiveApi = {
  /** Exports images with their tags and layers as one tar, which must be read to its end. */
  saveImages(refs: readonly string[], signal?: AbortSignal): Promise<AsyncIterable<Buffer>>
  /**
   * Imports such a tar, compressed or not, and resolves to the names of its images, or their ids if
   * they have none. Rejects with `server` and the engine's message.
   */
  loadImages(tar: AsyncIterable<unknown>, signal?: AbortSignal): Promise<string[]>
  /** Creates an image without files. It takes the tag from any image that has it. */
  createEmptyImage(tag: string): Promise<void>
}

export const createImageArchiveApi = ({ open }: EngineConnection): ImageArchiveApi => ({
  async saveImages(refs, signal) {
    const operation = `save image ${refs.join(', ')}`
    const names = refs.map((ref) => `names=${encodeURIComponent(ref)}`).join('&')
    const path = `/images/get?${names}`
    const opened = await open({ operation, path, timeoutMs: IDLE_TIMEOUT_MS, signal })
    return withIdleTimeout(opened, IDLE_TIMEOUT_MS)
  },

  async loadImages(tar, signal) {
    const operation = 'load images'
    const opened = await open({
      operation,
      method: 'POST',
      path: '/images/load',
      query: { quiet: true },
      headers: { 'Content-Type': 'application/x-tar' },
      body: tar,
      timeoutMs: IDLE_TIMEOUT_MS,
      signal,
    })
    const lines = readProgress(withIdleTimeout(opened, IDLE_TIMEOUT_MS), operation, classifyError)
    const loaded: string[] = []
    for await (const { stream } of lines) {
      const [, ref] = /^Loaded image(?: ID|\(s\))?: (\S+)/.exec(String(stream)) ?? []
      if (ref !== undefined) loaded.push(ref)
    }
    return loaded
  },

  async createEmptyImage(tag) {
    const operation = `create image ${tag}`
    const opened = await open({
      operation,
      method: 'POST',
      path: '/images/create',
      query: { fromSrc: '-', repo: tag },
      headers: { 'Content-Type': 'application/x-tar' },
      body: Readable.from([Buffer.alloc(EMPTY_TAR_BYTES)]),
      timeoutMs: IDLE_TIMEOUT_MS,
    })
    const lines = readProgress(withIdleTimeout(opened, IDLE_TIMEOUT_MS), operation, classifyError)
    await Readable.from(lines).toArray()
  },
})
