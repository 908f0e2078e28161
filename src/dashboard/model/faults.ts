// Maps the cluster's diagnosis to items. Nothing here depends on the kind of a fault.

import type { StatusLevel } from '../../history/timeline.ts'
import { groupBy } from '../../lib/group-by.ts'
import { diagnoseCluster } from '../../views/diagnosis/cluster-diagnosis.ts'
import type { ClusterProblem, Fault } from '../../views/diagnosis/problem.ts'
import type { ClusterData } from '../cluster-data.ts'
import type { ItemStatus, ProblemStarts } from './item-status.ts'

export type ModelContext = {
  data: ClusterData
  /** By item id. An item's own state comes before faults of its disk, release and the like. */
  faults: ReadonlyMap<string, readonly Fault[]>
  problemStarts: ProblemStarts
  /** The machine of the engine that `serfnode open` uses. */
  machine: string | undefined
}

export const diagnose = (
  { hosts, services = [], members }: ClusterData,
  clock: number,
): ClusterProblem[] =>
  hosts ? diagnoseCluster({ placement: hosts, services, members, clock }) : []

/** The id of the item that a fault is about. Empty if there is none. */
export const subjectId = ({ project, service, host }: Fault): string =>
  service ? `service/${project}/${service}` : host ? `host/${host}` : ''

export const groupFaults = (problems: readonly ClusterProblem[]): ModelContext['faults'] => {
  const rank = (fault: Fault): number => Number(fault.id !== subjectId(fault))
  const faults = problems.flatMap((problem) => [
    problem,
    ...problem.symptoms.map((each) => withStepsOf(problem, each)),
  ])
  return groupBy(
    faults.sort((a, b) => rank(a) - rank(b)),
    (fault) => [subjectId(fault)],
  )
}

/** What helps a service is what helps its host. */
const withStepsOf = ({ host, steps }: ClusterProblem, symptom: Fault): Fault =>
  host && steps && symptom.service ? { ...symptom, steps } : symptom

export const faultLevel = ({ severity }: Fault): StatusLevel =>
  severity === 'critical' ? 'down' : 'warn'

/** The status of the item called `name`, in the words of its fault. */
export const faultStatus = (fault: Fault, name: string): ItemStatus => {
  const { id, summary, detail, steps } = fault
  const subject = [`${name} `, `the job ${name} `].find((start) => summary.startsWith(start))
  const predicate = subject ? summary.slice(subject.length) : ''
  const state = /^(is|has) /.test(predicate) ? predicate : `has a problem: ${summary}`
  return { fault: id, level: faultLevel(fault), state, reason: detail, steps }
}
