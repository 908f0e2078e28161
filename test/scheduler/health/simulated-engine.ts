// The faults of a simulated host's engine, and what the agent would tell the scheduler about them.
import type { ReplicaReport } from '../../../src/runtime/replicas/replica-report.ts'
import type { LocalReplicas } from '../../../src/scheduler/claims.ts'
import type { HostHealthFacts } from '../../../src/scheduler/health/records.ts'
import type { ServiceSpec } from '../../../src/spec/service/service-spec.ts'

type Observation = Pick<LocalReplicas, 'containers' | 'reports'>

export const DEGRADED_AFTER_MS = 13_000
export const SILENT_AFTER_MS = 16_000
export const LASTING_AFTER_MS = 33_000
export const NO_SPACE = 'create container: no space left on device'

const STATUS = { name: '', container: '', image: '', since: '2027-01-15T08:00:00Z', restarts: 0 }

const toSilent = ({ serves: _, ...report }: ReplicaReport): ReplicaReport => ({
  ...report,
  isReady: false,
  status: { ...report.status, state: 'waiting' },
})

const withFullDisk = (version: string, report: ReplicaReport | undefined): ReplicaReport => ({
  version: '',
  hasRun: false,
  isReady: false,
  status: { ...STATUS, state: 'backoff', warnings: [] },
  ...report,
  trouble: { version, reason: NO_SPACE, lines: [] },
  hostFault: 'disk',
})

export const createSimulatedEngine = (time: { now: number }) => {
  let hungAt: number | undefined
  let hasHadFault = false
  let lastSeen: Observation = { containers: new Map() }
  /** By replica key: the version that could not be created in the last pass. */
  const refused = new Map<string, string>()

  const observeHung = (actual: Observation, hungForMs: number) => {
    if (hungForMs < DEGRADED_AFTER_MS) return { local: lastSeen, facts: {} }
    const reports = new Map(lastSeen.reports)
    const silent = [...reports].flatMap(([key, report]) => {
      const isDead = report.serves && actual.reports?.get(key)?.hasRun === false
      if (!isDead || hungForMs < SILENT_AFTER_MS) return []
      reports.set(key, toSilent(report))
      return key
    })
    for (const [key, { trouble, hostFault, ...report }] of reports) {
      if (hostFault) reports.set(key, report)
    }
    const engineFault = { reason: 'no answer', isLasting: hungForMs >= LASTING_AFTER_MS, silent }
    return { local: { ...lastSeen, reports }, facts: { engineFault } }
  }

  const engine = {
    /** It creates no container. */
    isFull: false,
    diskWarnings: [] as string[],
    overload: undefined as string | undefined,
    /** How often it has refused a replica that it had not refused just before. */
    refusals: 0,
    isHung: (): boolean => hungAt !== undefined,
    /** Once it has had a fault, time alone may change what the agent sees. */
    hasHadFault: (): boolean => {
      hasHadFault ||= hungAt !== undefined || engine.isFull || engine.diskWarnings.length > 0
      return hasHadFault
    },
    hang: (): void => {
      hungAt ??= time.now
    },
    resume: (): void => {
      hungAt = undefined
    },
    accepts: (key: string, { version }: ServiceSpec): boolean => {
      if (engine.isFull && refused.get(key) !== version) engine.refusals++
      if (engine.isFull) refused.set(key, version)
      else refused.delete(key)
      return !engine.isFull
    },
    /** Like the reconciler's history, a refusal lasts while the replica is assigned in that version. */
    keepRefusals: (versions: ReadonlyMap<string, string>): void => {
      for (const [key, version] of refused) if (versions.get(key) !== version) refused.delete(key)
    },
    observe: (actual: Observation): { local: Observation; facts: HostHealthFacts } => {
      const load = engine.overload && { overload: engine.overload }
      if (hungAt !== undefined) {
        const { local, facts } = observeHung(actual, time.now - hungAt)
        return { local, facts: { ...facts, ...load } }
      }
      const reports = new Map(actual.reports)
      for (const [key, version] of refused)
        reports.set(key, withFullDisk(version, reports.get(key)))
      lastSeen = { ...actual, reports }
      const { diskWarnings } = engine
      return {
        local: lastSeen,
        facts: { ...(diskWarnings.length > 0 && { diskWarnings }), ...load },
      }
    },
  }
  return engine
}
