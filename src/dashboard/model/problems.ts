// The problems of the summary: the cluster's diagnosis, and what it does not cover.

import { isProblem } from '../../history/timeline.ts'
import type { ClusterProblem } from '../../views/diagnosis/problem.ts'
import { toPlainText } from '../plain-text.ts'
import type { DashboardItem, DashboardProblem } from '../protocol.ts'
import { faultLevel, type ModelContext, subjectId } from './faults.ts'
import { undiagnosedWarning } from './hosts.ts'
import { isOut } from './impact.ts'

type Items = ReadonlyMap<string, DashboardItem>

/** In the order in which users notice them. Problems of other items show up in one of these. */
const TOP_LEVEL_KINDS: readonly DashboardItem['kind'][] = ['service', 'node', 'host']

/** Outages come first, and within a level the diagnosis does. */
export const listProblems = (
  diagnosis: readonly ClusterProblem[],
  items: Items,
  context: ModelContext,
): DashboardProblem[] => {
  const undiagnosed = [...items.values()]
    .filter((item) => TOP_LEVEL_KINDS.includes(item.kind) && isProblem(item))
    .filter((item) => !item.fault && !isOnFailedHost(item, items))
    .concat(listFurtherWarnings(items, context))
    .sort(
      (a, b) =>
        TOP_LEVEL_KINDS.indexOf(a.kind) - TOP_LEVEL_KINDS.indexOf(b.kind) ||
        a.name.localeCompare(b.name),
    )
  const rank = ({ item = '', level }: DashboardProblem): number =>
    items.get(item)?.isCause ? 0 : level === 'down' ? 1 : 2
  return [
    ...diagnosis.map((problem) => fromDiagnosis(problem, items)),
    ...undiagnosed.map(fromItem),
  ].sort((a, b) => rank(a) - rank(b))
}

const lookUp = (items: Items, ids: readonly string[] = []): DashboardItem[] =>
  ids.flatMap((id) => items.get(id) ?? [])

/** The diagnosis does not know plain nodes, which a lost host takes with it. */
const isOnFailedHost = ({ kind, source, parents }: DashboardItem, items: Items): boolean =>
  kind !== 'service' &&
  !source &&
  lookUp(items, parents).some((each) => each.kind === 'host' && each.level === 'down')

/** The warnings of hosts whose state already describes a fault. */
const listFurtherWarnings = (items: Items, context: ModelContext): DashboardItem[] =>
  (context.data.hosts?.hosts ?? []).flatMap((host): DashboardItem[] => {
    const id = `host/${host.id}`
    const warning = items.get(id)?.fault && undiagnosedWarning(host, context)
    return warning ? [{ id, kind: 'host', name: host.name, ...warning }] : []
  })

const fromItem = (item: DashboardItem): DashboardProblem => {
  const { id, name, state, level, reason, since, steps, affects = [] } = item
  return {
    id: `item/${id}`,
    item: id,
    title: `${name} ${state}`,
    level,
    reason,
    since,
    steps,
    affects,
  }
}

const fromDiagnosis = (problem: ClusterProblem, items: Items): DashboardProblem => {
  const { id, title, detail, steps, symptoms } = problem
  const item = items.get(subjectId(problem))
  const status = item?.fault === id ? item : undefined
  const subjects = [...(status ? [status] : []), ...lookUp(items, symptoms.map(subjectId))]
  const affected = lookUp(items, [
    ...new Set(subjects.flatMap((subject) => [subject.id, ...(subject.affects ?? [])])),
  ]).filter((other) => other !== item)
  // The diagnosis does not know plain nodes, which a lost host takes with it.
  const hasLostRole =
    item?.kind === 'host' && affected.some((other) => other.kind === 'role' && isOut(other))
  return {
    id,
    item: item?.id,
    title,
    level: hasLostRole ? 'down' : faultLevel(problem),
    takeovers: problem.takeovers?.map(({ text, at }) => ({ text: toPlainText(text), at })),
    reason: detail,
    since: subjects.find(({ since }) => since)?.since,
    steps: status?.steps ?? steps,
    affects: affected.map((other) => other.id),
    symptoms: symptoms.flatMap((symptom) =>
      symptom.service && symptom.detail
        ? `${symptom.project}/${symptom.service}: ${toPlainText(symptom.detail)}`
        : [],
    ),
  }
}
