import type { Write } from '../evidence/writes.ts'
import { formatTime } from './violation.ts'

/** In Unix ms. */
export type Period = { from: number; to: number }

export const sentWithin = (writes: readonly Write[], { from, to }: Period): Write[] =>
  writes.filter(({ at }) => at >= from && at <= to)

export const findLostRequests = (writes: readonly Write[], periods: readonly Period[]): string[] =>
  periods
    .flatMap((period) => sentWithin(writes, period))
    .filter(({ error }) => error !== undefined)
    .map(
      ({ host, at, isHttps, error }) =>
        `the ${isHttps ? 'HTTPS ' : ''}request of ${host} at ${formatTime(at)} failed: ${error}`,
    )

/** In a row, so that each of the web replicas has had its turn. */
const SUCCESSES = 4

/** The hosts whose clients have not been served reliably since `since`. */
export const findUnservedHosts = (
  writes: readonly Write[],
  hosts: readonly string[],
  since: number,
): string[] =>
  hosts.flatMap((host) => {
    const latest = writes.filter((write) => write.host === host && write.at > since)
    const last = latest.sort((a, b) => a.at - b.at).slice(-SUCCESSES)
    const error = last.find((write) => write.error !== undefined)?.error
    if (error !== undefined) return `requests on ${host} fail: ${error}`
    return last.length < SUCCESSES ? `requests on ${host} are not answered` : []
  })
