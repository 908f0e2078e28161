import { pause } from '../../../src/lib/time.ts'

const EVERY_MS = 20
const ANSWER_MS = 15_000

export type RequestCounts = { asked: number; repeated: number; lost: string[] }

/** Asks for the page all the time, each time by a new connection. `end` gives how often, and what was lost. */
export const sendRequests = (url: string): { end(): Promise<RequestCounts> } => {
  const counted: RequestCounts = { asked: 0, repeated: 0, lost: [] }
  let isOver = false
  const once = async (): Promise<void> => {
    const headers = { connection: 'close' }
    const answer = await fetch(url, { headers, signal: AbortSignal.timeout(ANSWER_MS) })
    await answer.text()
    if (!answer.ok) throw new Error(`status ${answer.status}`)
  }
  const loop = async (): Promise<void> => {
    while (!isOver) {
      counted.asked++
      // Like a browser: a killed container may have had the request, and cannot answer any more.
      await once()
        .catch(() => {
          counted.repeated++
          return once()
        })
        .catch((error: Error) => counted.lost.push(error.message))
      await pause(EVERY_MS)
    }
  }
  const asking = loop()
  return {
    end: async () => {
      isOver = true
      await asking
      return counted
    },
  }
}
