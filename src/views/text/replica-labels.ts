import { toServiceKey } from '../../lib/replica-key.ts'
import type { PlacementView, ReplicaView } from '../placement-view.ts'
import type { JobView } from '../policy-views.ts'
import { formatChildReason } from './task-reason.ts'

export const replicaName = ({ project, service, number }: ReplicaView): string =>
  `${project}/${service}.${number}`

export const replicaHostName = ({ hosts }: PlacementView, { host }: ReplicaView): string =>
  hosts.find(({ id }) => id === host)?.name ?? '-'

export const replicaReason = ({ status, stuck }: ReplicaView): string =>
  [stuck, status && formatChildReason(status, Date.now())].filter(Boolean).join('; ')

/** In the API, a run that keeps failing is still `running`. */
export const runState = ({ state, reason }: { state: string; reason?: string | undefined }) =>
  state === 'running' && reason ? 'retrying' : state

export const jobName = ({ project, service }: JobView): string => toServiceKey(project, service)
