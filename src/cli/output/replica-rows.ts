import { taskState, UNKNOWN } from '../../spec/task/task-state.ts'
import { diagnoseReplica, type ReplicaDiagnosis } from '../../views/diagnosis/replica-diagnosis.ts'
import type { ReplicaView } from '../../views/placement-view.ts'
import type { VersionView } from '../../views/replica-details.ts'
import { hostState, type Machines } from '../../views/text/machines.ts'
import { formatRelease } from '../../views/text/release-id.ts'
import { formatStuck, replicaName } from '../../views/text/replica-labels.ts'
import { formatChildReason, formatWaits } from '../../views/text/task-reason.ts'
import { formatImage } from './node-table.ts'

/** A replica as `ps` lists it, in the table and in JSON. What is not known is absent. */
export type ReplicaRow = Partial<VersionView> & {
  /** `shop/web.2`. */
  name: string
  project: string
  service: string
  number: number
  state: string
  container?: string
  restarts?: number
  /** When it entered its state. For one that runs, that is its last start. */
  since?: string
  /** The name of its host. */
  host?: string
  ports: readonly string[]
  /** The name of its service leads to it. */
  primary?: true
  pending?: VersionView
  /** Why it is in that state, and what is about to change. */
  note?: string
}

export const toReplicaRow = (
  replica: ReplicaView,
  machines: Machines,
  nowMs: number,
  prefix?: string,
): ReplicaRow => {
  const { project, service, number, version, release, release_name, pending, ports = [] } = replica
  const diagnosis = diagnoseReplica(replica, machines.hosts)
  const { state, host, status } = diagnosis
  const image = replica.image || status?.image
  const note = [
    replica.primary && 'primary',
    describeAbsence(replica, diagnosis, machines),
    formatStuck(replica, prefix),
    status && formatChildReason(status, nowMs),
    describeSuccessor(replica, diagnosis, nowMs),
    replica.copies && `uses a copy of ${replica.copies.join(', ')}`,
  ]
    .filter(Boolean)
    .join('; ')
  return {
    name: replicaName(replica),
    project,
    service,
    number,
    state,
    ...(image && { image }),
    ...(version !== undefined && { version }),
    ...(release !== undefined && { release }),
    ...(release_name !== undefined && { release_name }),
    ...(status && { container: status.container, restarts: status.restarts, since: status.since }),
    ...(host && { host: host.name }),
    ports,
    ...(replica.primary && { primary: true }),
    ...(pending && { pending }),
    ...(note !== '' && { note }),
  }
}

const describeAbsence = (
  { stuck }: ReplicaView,
  { state, host, status }: ReplicaDiagnosis,
  machines: Machines,
): string | undefined => {
  if (state !== UNKNOWN || !host || status || stuck !== undefined) return undefined
  const word = hostState(machines, host)
  if (word === 'node-stopped') return 'the node of its host is stopped'
  return `its host ${word === 'left' ? 'has' : 'is'} ${word}`
}

const describeSuccessor = (
  { pending, image }: ReplicaView,
  { host, successor }: ReplicaDiagnosis,
  nowMs: number,
): string | undefined => {
  if (!successor) return undefined
  const changes = [
    pending && `update to ${formatVersion(pending, image)}`,
    successor.host && successor.host !== host && `move to ${successor.host.name}`,
  ]
  const { status, waitingFor } = successor
  const progress = status
    ? formatChildReason(status, nowMs) || describeStart(taskState(status))
    : waitingFor && `waits for ${formatWaits(waitingFor)}`
  const change = changes.filter(Boolean).join(' and ') || 'update'
  return `pending ${change}${progress ? `: ${progress}` : ''}`
}

/** A successor that runs has not taken over yet. */
const describeStart = (state: string): string => (state === 'running' ? 'starting' : state)

/** Names the image only if it is not `currentImage`. */
const formatVersion = (pending: VersionView, currentImage: string | undefined): string => {
  const name = formatRelease(pending)
  return pending.image === currentImage ? name : `${name} (${formatImage(pending.image)})`
}
