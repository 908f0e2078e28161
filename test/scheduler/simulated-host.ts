import type { TableEntry } from '../../src/cluster/store/entry.ts'
import { createTable } from '../../src/cluster/store/table.ts'
import type { ReplicaReport } from '../../src/runtime/replicas/replica-report.ts'
import { localAssignments } from '../../src/scheduler/assignments.ts'
import type { ObservedMember } from '../../src/scheduler/liveness.ts'
import { createScheduler } from '../../src/scheduler/scheduler.ts'
import type { ClusterView } from '../../src/scheduler/view.ts'
import type { ServiceSpec } from '../../src/spec/service/service-spec.ts'

const START_MS = 800
const EPOCH = 1_800_000_000_000

/** The image `bad` never becomes ready, and `job` exits with 0. Without `upAt` it is not running. */
type SimulatedContainer = { spec: ServiceSpec; createdAt: number; upAt?: number | undefined }

export const isUp = ({ spec, upAt }: SimulatedContainer, now: number): boolean =>
  upAt !== undefined && upAt <= now && spec.image !== 'bad'

const toReport = (container: SimulatedContainer, now: number): ReplicaReport => {
  const { version, image } = container.spec
  const isReady = isUp(container, now)
  const state = isReady && image === 'job' ? 'done' : 'running'
  return {
    version,
    isReady,
    hasRun: container.upAt !== undefined,
    status: {
      name: '',
      container: '',
      image,
      state,
      since: '2027-01-15T08:00:00Z',
      restarts: 0,
      warnings: [],
    },
    ...(isReady && state === 'running' && { serves: 'ready' }),
    ...(image === 'bad' && { trouble: { version, reason: 'exited with code 1', lines: [] } }),
  }
}

/** The real table and scheduler on a host whose engine and clock are simulated. */
export const createSimulatedHost = (
  id: string,
  time: { now: number },
  onStart: (key: string) => void,
) => {
  let starts = 0
  const clock = (): number => EPOCH + time.now + host.skewMs
  const startNode = (records: TableEntry[]) => {
    const table = createTable({ by: id, incarnation: `${++starts}`, now: clock, records })
    const schedule = createScheduler({ self: id, table, hasPeer: false })
    return {
      table,
      schedule,
      member: `${id}.${starts}`,
      wakeAt: 0,
      lastIndex: '',
      members: new Map<string, ObservedMember>(),
    }
  }

  const reconcile = (view: ClusterView): void => {
    const { containers } = host
    const desired = new Set<string>()
    for (const [project, { services }] of Object.entries(localAssignments(view))) {
      for (const [name, { spec, numbers, updateUpTo, waitingFor, deletion }] of Object.entries(
        services,
      )) {
        if (deletion === 'later') desired.add(`${project}/${name}/1`)
        for (const number of numbers) {
          const key = `${project}/${name}/${number}`
          desired.add(key)
          const existing = containers.get(key)
          const isUpToDate = existing?.upAt !== undefined && existing.spec.version === spec.version
          const awaitsTurn = existing && isUp(existing, time.now) && number > (updateUpTo ?? number)
          if (isUpToDate || awaitsTurn || waitingFor?.[number]?.length) continue
          containers.set(key, { spec, createdAt: clock(), upAt: time.now + START_MS })
          for (const volume of spec.placement.volumes) host.data.add(volume)
          host.wakeAt = 0
          onStart(key)
        }
      }
    }
    for (const [key, { upAt = 0 }] of containers) {
      if (upAt > time.now) host.wakeAt = Math.min(host.wakeAt, upAt)
      if (desired.has(key) || view.state.projects.size === 0) continue
      containers.delete(key)
      host.wakeAt = 0
    }
  }

  const host = {
    id,
    isOn: true,
    skewMs: 0,
    busyMs: 0,
    memory: 1e9,
    ...startNode([]),
    containers: new Map<string, SimulatedContainer>(),
    data: new Set<string>(),
    view: undefined as ClusterView | undefined,
    step: (): void => {
      const { now } = time
      if (now < host.wakeAt && host.lastIndex === host.table.index()) return
      const containers = [...host.containers]
      const { view, wakeAt } = host.schedule({
        facts: {
          name: id,
          member: host.member,
          arch: 'amd64',
          memory: host.memory,
          cpus: 2,
          engineLabels: {},
          data: [...host.data],
          fetching: [],
          ports: {},
        },
        local: {
          containers: new Map(
            containers.map(([key, { createdAt, upAt }]) => [
              key,
              { createdAt, isRunning: upAt !== undefined },
            ]),
          ),
          reports: new Map(containers.map(([key, container]) => [key, toReport(container, now)])),
        },
        members: [...host.members.values()],
        now,
        clock: clock(),
      })
      Object.assign(host, { view, wakeAt, lastIndex: host.table.index() })
      reconcile(view)
    },
    kill: (): void => {
      host.isOn = false
      for (const container of host.containers.values()) container.upAt = undefined
    },
    /** Starts a new node with `records` on its disk: by default, those that the last one had. */
    boot: (records?: TableEntry[]): void => {
      Object.assign(host, { isOn: true }, startNode(records ?? host.table.all()))
    },
  }
  return host
}

export type SimulatedHost = ReturnType<typeof createSimulatedHost>
