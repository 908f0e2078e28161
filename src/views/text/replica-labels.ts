import { toServiceKey } from '../../lib/replica-key.ts'
import { formatAdvice } from '../../lib/steps.ts'
import type { PlacementView, ReplicaView } from '../placement-view.ts'
import type { JobView } from '../policy-views.ts'
import { formatChildReason } from './task-reason.ts'

export const replicaName = ({ project, service, number }: ReplicaView): string =>
  `${project}/${service}.${number}`

export const replicaHostName = ({ hosts }: PlacementView, { host }: ReplicaView): string =>
  hosts.find(({ id }) => id === host)?.name ?? '-'

/** Why a replica has no host or cannot leave it, and what to do about that. */
export const formatStuck = (
  { stuck, steps }: Pick<ReplicaView, 'stuck' | 'steps'>,
  prefix?: string,
): string | undefined => stuck && formatAdvice({ text: stuck, steps }, prefix)

export const replicaReason = (replica: ReplicaView, prefix?: string): string =>
  [formatStuck(replica, prefix), replica.status && formatChildReason(replica.status, Date.now())]
    .filter(Boolean)
    .join('; ')

/** In the API, a run that keeps failing is still `running`. */
export const runState = ({ state, reason }: { state: string; reason?: string | undefined }) =>
  state === 'running' && reason ? 'retrying' : state

export const jobName = ({ project, service }: JobView): string => toServiceKey(project, service)
