import type { Readable } from 'node:stream'

const WINDOW_MS = 1_000

/**
 * Reads at most `perSecond` units of a stream each second, as measured by `weigh`. A writer that
 * floods the stream is blocked, and the agent stays responsive.
 */
export const readThrottled = (
  stream: Readable,
  {
    perSecond,
    weigh,
    onData,
  }: { perSecond: number; weigh: (chunk: Buffer) => number; onData: (chunk: Buffer) => void },
): void => {
  let windowStart = performance.now()
  let units = 0
  stream.on('data', (chunk: Buffer) => {
    const now = performance.now()
    if (now - windowStart >= WINDOW_MS) {
      windowStart = now
      units = 0
    }
    units += weigh(chunk)
    onData(chunk)
    if (units < perSecond || stream.isPaused()) return
    stream.pause()
    setTimeout(() => stream.resume(), Math.max(1, windowStart + WINDOW_MS - now)).unref()
  })
  stream.on('error', () => {
    // The exit of the process reports the problem.
  })
}
