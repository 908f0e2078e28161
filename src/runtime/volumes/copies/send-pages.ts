// Over a fast link, sending the pages of a file that differ takes less time than rsync's search for moved data.
import { VolumeCopyError } from './copy-volumes.ts'
import { pipeSteps, type Workspace } from './workspace.ts'

/** rsync is through a smaller file before three more programs have started. */
export const LARGE_FILE_BYTES = 32 * 1024 * 1024
/** How fast rsync goes through a file with scattered changes, roughly. */
const SEARCH_BYTES_PER_SECOND = 100e6
/** On a slower link, nothing is sent besides what rsync sends. */
const FAST_BYTES_PER_SECOND = 20e6
/** Buffers on the way make a shorter transfer look faster than its link. */
const MIN_MEASURED_BYTES = 32e6
const IDLE_TIMEOUT_MS = 120_000

/** In bytes per second. The link is at least that fast. */
export const measureRate = (bytes: number, durationMs: number): number =>
  bytes < MIN_MEASURED_BYTES ? 0 : (1000 * bytes) / durationMs

/** The share of a file that the link carries while rsync would search the file, unless the link is slow. */
export const findPageShare = (bytesPerSecond: number): number | undefined =>
  bytesPerSecond < FAST_BYTES_PER_SECOND ? undefined : bytesPerSecond / SEARCH_BYTES_PER_SECOND

/** Updates the large files that `invalidate` has noted, if at most `share` of a file differs. */
export const sendPages = (
  source: Workspace,
  target: Workspace,
  { from, to, share }: { from: string; to: string; share: number },
  onBytes: (count: number) => void,
): Promise<unknown> =>
  new Promise((resolve, reject) => {
    const giveUp = (): void =>
      reject(new VolumeCopyError('the transfer has stalled', { retryable: true }))
    const idle = setTimeout(giveUp, IDLE_TIMEOUT_MS)
    pipeSteps(
      [
        [target, 'hash-pages', to],
        [source, 'compare-pages', from, `${share}`],
        [target, 'write-pages', to],
      ],
      (count) => {
        idle.refresh()
        onBytes(count)
      },
    )
      .finally(() => clearTimeout(idle))
      .then(resolve, reject)
  })
