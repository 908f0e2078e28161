import { type EngineConnection, withIdleTimeout } from '../transport/connection.ts'
import { readProgress } from '../transport/progress.ts'

/** An engine may sort layers for a while before it says anything, on a disk that is busy. */
const QUIET_MS = 5 * 60_000

export type ImageArchiveApi = {
  /** Images with their names and layers as one tar, to be read to its end. */
  saveImages(refs: readonly string[], signal?: AbortSignal): Promise<AsyncIterable<Buffer>>
  /** Takes in such a tar, compressed or not. Rejects with `server` and the engine's words. */
  loadImages(tar: AsyncIterable<unknown>, signal?: AbortSignal): Promise<void>
}

export const createImageArchiveApi = ({ open }: EngineConnection): ImageArchiveApi => ({
  async saveImages(refs, signal) {
    const deed = `save image ${refs.join(', ')}`
    const names = refs.map((ref) => `names=${encodeURIComponent(ref)}`).join('&')
    const path = `/images/get?${names}`
    const opened = await open({ deed, path, timeoutMs: QUIET_MS, signal })
    return withIdleTimeout(opened, QUIET_MS)
  },

  async loadImages(tar, signal) {
    const deed = 'load images'
    const opened = await open({
      deed,
      method: 'POST',
      path: '/images/load',
      query: { quiet: true },
      headers: { 'Content-Type': 'application/x-tar' },
      body: tar,
      timeoutMs: QUIET_MS,
      signal,
    })
    const failed = () => ({ code: 'server' as const })
    for await (const _ of readProgress(withIdleTimeout(opened, QUIET_MS), deed, failed)) {
      // Only its end and its errors matter.
    }
  },
})
