import { formatStep } from '../../lib/steps.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import { adviseRemoval } from '../../views/diagnosis/host-faults.ts'
import type { ClusterProblem, Severity } from '../../views/diagnosis/problem.ts'
import type { HostView } from '../../views/placement-view.ts'

export const severityStyle = (severity: Severity): Style =>
  severity === 'critical' ? 'red' : 'yellow'

/** `critical: h1 is lost, so shop/db is down`. */
export const formatProblemLine = (
  { severity, title }: Pick<ClusterProblem, 'severity' | 'title'>,
  { paint }: Pick<Screen, 'paint'>,
): string => `${paint(severityStyle(severity), `${printable(severity)}:`)} ${printable(title)}`

/** The line below the problem of a lost host, or nothing. */
export const formatRemovalAdvice = (
  problem: ClusterProblem,
  hosts: readonly HostView[],
  prefix?: string,
): string => {
  const step = adviseRemoval(problem, hosts)
  return step ? `  ${printable(formatStep(step, prefix))}\n` : ''
}
