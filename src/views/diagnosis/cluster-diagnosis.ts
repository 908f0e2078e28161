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
import { findBlockedTakeovers, findPromotions } from './takeover-faults.ts'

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
  const symptomsByRoot = new Map<LinkedFault, Fault[]>()
  const traces = faults.map((fault) => ({ fault, ...traceCause(fault, byId) }))
  for (const { fault, root } of traces.sort((a, b) => a.depth - b.depth)) {
    if (fault === root) symptomsByRoot.set(root, [])
    else symptomsByRoot.get(root)?.push(withAdvice(unlink(fault)))
  }
  return [...symptomsByRoot]
    .map(([root, symptoms]) => withPromotions(toProblem(unlink(root), symptoms), input))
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

/** A minority gets no such advice: the service probably runs on the other side. */
const withPromotions = (problem: ClusterProblem, { placement }: DiagnosisInput): ClusterProblem => {
  const outages =
    problem.kind === 'partition'
      ? []
      : [problem, ...problem.symptoms].filter(({ kind }) => kind === 'service-down')
  const promotions = outages.flatMap(
    ({ project, service }) => advisePromotion(placement, `${project}/${service}`) ?? [],
  )
  return withLastSteps(problem, promotions)
}

/** They replace the steps that have the same command, since they also say what is given up. */
const withLastSteps = (problem: ClusterProblem, last: readonly NextStep[]): ClusterProblem => {
  if (last.length === 0) return problem
  const others = problem.steps?.filter((step) =>
    last.every((each) => each.command !== step.command),
  )
  return { ...problem, steps: [...(others ?? []), ...last] }
}

const withRemoval = (problem: ClusterProblem, { placement }: DiagnosisInput): ClusterProblem => {
  const step = adviseRemoval(problem, placement.hosts)
  return withLastSteps(problem, step ? [step] : [])
}

const unlink = ({ causes: _, ...fault }: LinkedFault): Fault => fault

const toProblem = (cause: Fault, symptoms: readonly Fault[]): ClusterProblem => ({
  ...cause,
  severity: symptoms.some(isCritical) ? 'critical' : cause.severity,
  title: toProblemTitle(cause.summary, symptoms),
  symptoms,
})
