// What is wrong in a cluster, with each cause before its symptoms. `ps`, `status`, the dashboard,
// metrics and alerts all show this diagnosis.

import { type NextStep, withAdvice } from '../../lib/steps.ts'
import { advisePromotion } from './copy-notes.ts'
import { findStaleCopies } from './custody-notes.ts'
import { adviseRemoval, findHostFaults } from './host-faults.ts'
import { findIngressFaults, linkToProxies } from './ingress-faults.ts'
import { findPolicyFaults } from './policy-faults.ts'
import {
  bySeverity,
  type ClusterProblem,
  type DiagnosisInput,
  type Fault,
  isCritical,
  type LinkedFault,
} from './problem.ts'
import { toProblemTitle } from './problem-title.ts'
import { findServiceFaults } from './service-faults.ts'
import { findBlockedTakeovers, findPromotions, listTakeovers } from './takeover-faults.ts'

/** Critical problems come first. */
export const diagnoseCluster = (input: DiagnosisInput): ClusterProblem[] => {
  const faults = [
    ...findHostFaults(input),
    ...findServiceFaults(input).map((fault) => linkToProxies(fault, input)),
    ...findIngressFaults(input),
    ...findPolicyFaults(input),
    ...findStaleCopies(input),
    ...findBlockedTakeovers(input),
    ...findPromotions(input),
  ]
  const byId = new Map(faults.map((fault) => [fault.id, fault]))
  const symptomsByRoot = new Map<LinkedFault, LinkedFault[]>()
  const traces = faults.map((fault) => ({ fault, ...traceCause(fault, byId) }))
  for (const { fault, root } of traces.sort((a, b) => a.depth - b.depth)) {
    if (fault === root) symptomsByRoot.set(root, [])
    else symptomsByRoot.get(root)?.push(fault)
  }
  return [...symptomsByRoot]
    .map(([root, symptoms]) => withPromotions(toProblem(root, symptoms), input))
    .map((problem) => withRemoval(problem, input))
    .map(withAdvice)
    .sort(bySeverity)
}

/** A fault whose causes form a cycle is its own root. */
const traceCause = (fault: LinkedFault, byId: ReadonlyMap<string, LinkedFault>) => {
  const visited = new Set<LinkedFault>()
  for (let current = fault; !visited.has(current); ) {
    const cause = current.causes?.map((id) => byId.get(id)).find(Boolean)
    if (!cause) return { root: current, depth: visited.size }
    visited.add(current)
    current = cause
  }
  return { root: fault, depth: 0 }
}

/** A minority gets no advice to promote: the service probably runs on the other side. */
const withPromotions = (problem: ClusterProblem, { placement }: DiagnosisInput): ClusterProblem => {
  const isMinority = problem.kind === 'partition'
  const down = [problem, ...problem.symptoms].flatMap(({ kind, project, service }) =>
    kind === 'service-down' ? `${project}/${service}` : [],
  )
  const takeovers = listTakeovers(placement, down, isMinority)
  const promotions = isMinority ? [] : down.flatMap((key) => advisePromotion(placement, key) ?? [])
  return withLastSteps({ ...(takeovers.length > 0 && { takeovers }), ...problem }, promotions)
}

/** Of the steps that have the same command, the last one stays, since it says most. */
const withLastSteps = <Subject extends Fault>(
  fault: Subject,
  last: readonly NextStep[],
): Subject => {
  if (last.length === 0) return fault
  const all = [...(fault.steps ?? []), ...last]
  const keyOf = ({ command, text }: NextStep): string => command ?? text
  const steps = all.filter(
    (step, index) => index === all.findLastIndex((each) => keyOf(each) === keyOf(step)),
  )
  return { ...fault, steps }
}

const withRemoval = (problem: ClusterProblem, { placement }: DiagnosisInput): ClusterProblem => {
  const step = adviseRemoval(problem, placement.hosts)
  return withLastSteps(problem, step ? [step] : [])
}

const unlink = ({ causes: _, remedies = [], ...fault }: LinkedFault): Fault =>
  withLastSteps(fault, remedies)

/** The symptoms of a partition probably need no remedy on its other side. */
const toProblem = (cause: LinkedFault, linked: readonly LinkedFault[]): ClusterProblem => {
  const symptoms = linked.map((fault) => withAdvice(unlink(fault)))
  const remedies = cause.kind === 'partition' ? [] : linked.flatMap((each) => each.remedies ?? [])
  return {
    ...withLastSteps(unlink(cause), remedies),
    severity: symptoms.some(isCritical) ? 'critical' : cause.severity,
    title: toProblemTitle(cause.summary, symptoms),
    symptoms,
  }
}
