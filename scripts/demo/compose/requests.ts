import { pause } from '../../../src/lib/time.ts'

const INTERVAL_MS = 20
const TIMEOUT_MS = 15_000

type RequestCounts = { sent: number; retried: number; lost: string[] }

/** Requests the URL continuously, each time over a new connection, until `end` is called. */
export const sendRequests = (url: string): { end(): Promise<RequestCounts> } => {
  const counts: RequestCounts = { sent: 0, retried: 0, lost: [] }
  let stopped = false
  const request = async (): Promise<void> => {
    const headers = { connection: 'close' }
    const response = await fetch(url, { headers, signal: AbortSignal.timeout(TIMEOUT_MS) })
    await response.text()
    if (!response.ok) throw new Error(`status ${response.status}`)
  }
  const loop = async (): Promise<void> => {
    while (!stopped) {
      counts.sent++
      // Retry once, like a browser: a killed container may have received the request.
      await request()
        .catch(() => {
          counts.retried++
          return request()
        })
        .catch((error: Error) => counts.lost.push(error.message))
      await pause(INTERVAL_MS)
    }
  }
  const running = loop()
  return {
    end: async () => {
      stopped = true
      await running
      return counts
    },
  }
}
