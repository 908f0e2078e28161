import { toServiceKey } from '../../lib/replica-key.ts'
import type { AutoscalerView, JobView } from '../policy-views.ts'
import { type DiagnosisInput, hostFaultId, type LinkedFault } from './problem.ts'

export const findPolicyFaults = ({ placement }: DiagnosisInput): LinkedFault[] => [
  ...(placement.jobs ?? []).flatMap((job) => findJobFault(job) ?? []),
  ...(placement.autoscalers ?? []).filter(({ at_max }) => at_max).map(toMaximum),
]

/** A missed run is no symptom: a backup that fails hours after its cause is news. */
const findJobFault = ({
  project,
  service,
  failure,
  backup,
  steps = [],
}: JobView): LinkedFault | undefined => {
  if (!failure) return undefined
  const key = toServiceKey(project, service)
  const isMissed = failure.type === 'missed'
  return {
    id: `job/${key}`,
    kind: isMissed ? 'job-missed' : 'job-failed',
    severity: 'warning',
    project,
    service,
    summary: `${backup ? `the backup of ${project}` : `the job ${key}`} ${isMissed ? 'has missed a run' : 'has failed'}`,
    detail: `due at ${failure.planned.slice(0, 19)}Z: ${failure.reason}`,
    steps: [
      ...steps,
      { text: 'correct the cause, then run it now', command: `serfnode jobs run ${key}` },
    ],
    causes: failure.host === undefined ? [] : [hostFaultId(failure.host)],
  }
}

const toMaximum = ({ project, service, max, steps }: AutoscalerView): LinkedFault => ({
  id: `autoscale/${project}/${service}`,
  kind: 'autoscale-max',
  severity: 'warning',
  project,
  service,
  summary: `${project}/${service} has reached its maximum of ${max} replicas`,
  detail: steps.findLast(({ to }) => to === max)?.reason,
  steps: [
    {
      text: 'if the load is expected, raise max in the Compose file, then',
      command: 'serfnode up',
    },
  ],
})
