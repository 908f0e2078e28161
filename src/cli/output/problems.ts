import { printable } from '../../lib/terminal/printable.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import type { ClusterProblem, Severity } from '../../views/diagnosis/problem.ts'

export const severityStyle = (severity: Severity): Style =>
  severity === 'critical' ? 'red' : 'yellow'

/** `critical: h1 is lost, so shop/db is down`. */
export const formatProblemLine = (
  { severity, title }: Pick<ClusterProblem, 'severity' | 'title'>,
  { paint }: Pick<Screen, 'paint'>,
): string => `${paint(severityStyle(severity), `${printable(severity)}:`)} ${printable(title)}`
