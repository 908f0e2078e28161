import { parseMember } from '../../../src/cluster/catalog/member.ts'
import type { NodeInfo } from '../../../src/cluster/catalog/node-info.ts'
import type { CatalogSource } from '../../../src/cluster/outputs/output.ts'
import type { Logger } from '../../../src/lib/log.ts'
import { listedMember } from '../catalog/random.ts'

export const service = (number: number, tags: Record<string, string> = {}): NodeInfo =>
  parseMember(listedMember(number, { tags })).service as NodeInfo

/** A catalog whose services the test sets, and whose change stream the test can end. */
export const fakeCatalog = (services: readonly NodeInfo[] = []) => {
  let current = services
  let wake = () => {}
  let ended = false
  let reads = 0
  const catalog: CatalogSource = {
    snapshot: () => {
      reads++
      return { services: current }
    },
    changes: async function* (signal) {
      signal.addEventListener('abort', () => wake())
      while (!signal.aborted && !ended) {
        await new Promise<void>((resolve) => {
          wake = resolve
        })
        yield 'changed'
      }
    },
  }
  return {
    catalog,
    /** How often the snapshot was read. */
    snapshotReads: () => reads,
    setServices: (next: readonly NodeInfo[]) => {
      current = next
      wake()
    },
    end: () => {
      ended = true
      wake()
    },
  }
}

/** A logger that records each call as `level message`, with its fields. */
export const recordingLog = () => {
  const lines: { line: string; facts: object }[] = []
  const record = (level: string) => (facts: object, message: string) => {
    lines.push({ line: `${level} ${message}`, facts })
  }
  const log: Logger = {
    debug: record('debug'),
    info: record('info'),
    warn: record('warn'),
    error: record('error'),
  }
  return { log, lines }
}
