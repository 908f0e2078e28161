import { sumBy } from 'es-toolkit'
import { toServiceKey } from '../../lib/replica-key.ts'

/** For each service. Failures count apart, so that the later runs of a job do not push them out. */
const MAX_LOGS = { failed: 10, ended: 20 }
const MAX_HOST_BYTES = 64 * 1024 * 1024
/** A smaller file counts as this much, which limits the number of files. */
const MIN_FILE_BYTES = 16 * 1024

export type RetainedLog = {
  project: string
  service: string
  failed: boolean
  bytes: number
}

/** Which of a host's logs, given oldest first, exceed a limit. The service that takes the most room gives way. */
export const findExcessLogs = <Log extends RetainedLog>(logs: readonly Log[]): Log[] => {
  const excess: Log[] = []
  const byService = new Map<string, Log[]>()
  for (const log of logs.toReversed()) {
    const key = toServiceKey(log.project, log.service)
    const kept = byService.get(key) ?? []
    const newer = kept.filter(({ failed }) => failed === log.failed)
    if (newer.length < MAX_LOGS[log.failed ? 'failed' : 'ended']) byService.set(key, [log, ...kept])
    else excess.push(log)
  }
  const services = [...byService.values()]
  while (sizeOf(services.flat()) > MAX_HOST_BYTES) {
    const largest = services.reduce((a, b) => (sizeOf(b) >= sizeOf(a) ? b : a))
    excess.push(...largest.splice(0, 1))
  }
  return excess
}

const sizeOf = (logs: readonly RetainedLog[]): number =>
  sumBy(logs, ({ bytes }) => Math.max(bytes, MIN_FILE_BYTES))
