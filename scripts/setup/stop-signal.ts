/** Signals this close together count as one request. On a busy machine its copies arrive late. */
const DUPLICATE_WINDOW_MS = 3_000

/**
 * Aborts on Ctrl-C and SIGTERM, so that the caller can clean up. One request may arrive several times: it is
 * sent to the whole process group, and npm and with-deps.mjs forward it. A later signal exits at once.
 */
export const stopSignal = (): AbortSignal => {
  const stop = new AbortController()
  let firstMs = 0
  for (const name of ['SIGINT', 'SIGTERM'] as const) {
    process.on(name, () => {
      if (!stop.signal.aborted) firstMs = performance.now()
      else if (performance.now() - firstMs > DUPLICATE_WINDOW_MS) process.exit(130)
      stop.abort()
    })
  }
  return stop.signal
}
