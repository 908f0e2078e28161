import { groupBy } from '../../lib/group-by.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { Screen, Style } from '../../lib/terminal/screen.ts'
import { type Finding, isFailed, needsFix } from './finding.ts'

type Paint = Screen['paint']

const LABELS: Record<Finding['status'], [text: string, style: Style]> = {
  ok: ['ok', 'green'],
  unchecked: ['not checked', 'dim'],
  warning: ['warning', 'yellow'],
  failed: ['failed', 'red'],
}

const subjectOf = ({ host, peer }: Finding): string =>
  peer ? `${host.name} -> ${peer.name}` : host.name

const toGroups = (
  findings: readonly Finding[],
  keyOf: (finding: Finding) => string | undefined,
) => [...groupBy(findings, keyOf).values()]

/** One line for checks that have the same subject and status. */
const formatLine = (group: readonly [Finding, ...Finding[]], paint: Paint): string => {
  const [first] = group
  const [label, style] = LABELS[first.status]
  const checks = group.map(({ check }) => check).join(', ')
  const detail = first.status === 'ok' ? '' : `: ${first.detail}`
  return `${paint(style, `${label}:`)} ${printable(`${subjectOf(first)}: ${checks}${detail}`)}`
}

/** The warnings and failures, the worst last. Those with one cause share their fix. */
export const formatProblems = (findings: readonly Finding[], paint: Paint): string[] => {
  const isBad = (group: readonly Finding[]) => Number(group.some(isFailed))
  return toGroups(findings.filter(needsFix), ({ fix }) => fix)
    .sort((a, b) => isBad(a) - isBad(b))
    .flatMap((group) => [
      ...group.map((finding) => formatLine([finding], paint)),
      `  fix: ${printable(group[0].fix ?? '')}`,
    ])
}

export const formatUnchecked = (findings: readonly Finding[], paint: Paint): string[] =>
  toGroups(
    findings.filter(({ status }) => status === 'unchecked'),
    ({ host, peer, detail }) => `${host.id} ${peer?.id} ${detail}`,
  ).map((group) => formatLine(group, paint))

export const formatFindings = (findings: readonly Finding[], paint: Paint): string[] => {
  const passed = findings.filter(({ status }) => status === 'ok')
  const count = (status: Finding['status']) => findings.filter((f) => f.status === status).length
  const warnings = `${count('warning')} warning${count('warning') === 1 ? '' : 's'}`
  const sections = [
    toGroups(passed, ({ host, peer }) => `${host.id} ${peer?.id}`).map((group) =>
      formatLine(group, paint),
    ),
    formatUnchecked(findings, paint),
    formatProblems(findings, paint),
    [
      `${passed.length} ok, ${count('unchecked')} not checked, ${warnings}, ${count('failed')} failed`,
    ],
  ]
  return sections.flatMap((lines) => (lines.length > 0 ? ['', ...lines] : [])).slice(1)
}
