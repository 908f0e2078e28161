import { suggest } from '../yaml/suggest.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, reportInvalid, warn, type YamlValue } from '../yaml/yaml-value.ts'
import type { NamedChild, RawChildren } from './children.ts'

/**
 * The children in the order of their start: as listed, or, written as a map, those first that
 * others name in `depends_on`, `links` and `volumes_from`. Unknown names and cycles are reported.
 */
export const orderChildren = ({ ordered, children: written }: RawChildren): NamedChild[] => {
  const names = written.map(({ name }) => name)
  const children = written.map((child) => onlyThere(nameContainers(child, names), names))
  const byName = new Map(children.map((child) => [child.name, child]))
  for (const child of children) checkNames(child, byName)
  const sorted = sortByNeed(children, byName)
  if (!ordered) return sorted
  checkListOrder(children)
  return children
}

const CONTAINER = 'container:'

/** In 2015 `volumes_from` could name any container; one that is near to a child's is a slip. */
const nameContainers = (child: NamedChild, names: readonly string[]): NamedChild => {
  const { volumes_from = [] } = child.written
  const named = volumes_from.map((from) => {
    const isChild = names.includes(from.is) || suggest(from.is, names) !== ''
    if (isChild || from.is.startsWith(CONTAINER)) return from
    warn(
      from.at,
      `no child "${from.is}" here, so it is treated as a container; to be explicit, write ${CONTAINER}${from.is}`,
    )
    return { ...from, is: `${CONTAINER}${from.is}` }
  })
  return { ...child, written: { ...child.written, volumes_from: named } }
}

/** Without those in `depends_on` that need not be there, and are not. */
const onlyThere = (child: NamedChild, names: readonly string[]): NamedChild => {
  const { depends_on } = child.written
  if (depends_on === undefined) return child
  const there = depends_on.filter(({ is }) => is.required || names.includes(is.child))
  return { ...child, written: { ...child.written, depends_on: there } }
}

type Edge = { to: string; at: YamlValue; type: 'depends_on' | 'links' | 'volumes_from' }

const edges = ({ written }: NamedChild): Edge[] => {
  const { depends_on = [], links = [], volumes_from = [] } = written
  return [
    ...depends_on.map((one) => ({ to: one.is.child, at: one.at, type: 'depends_on' as const })),
    ...links.map((link) => ({ to: link.is.child, at: link.at, type: 'links' as const })),
    ...volumes_from
      .filter(({ is }) => !is.startsWith(CONTAINER))
      .map((from) => ({ to: from.is, at: from.at, type: 'volumes_from' as const })),
  ]
}

const checkNames = (child: NamedChild, byName: Map<string, NamedChild>): void => {
  for (const { to, at, type } of edges(child)) {
    if (byName.has(to)) continue
    const near = suggest(to, byName.keys())
    const advice = type === 'volumes_from' ? '' : '; for a role of another node use "needs"'
    const container = type === 'volumes_from' ? ` else write ${CONTAINER}${to}` : ''
    report(at, `no child "${to}" here${near || advice}${container}`)
  }
}

/** Depth first in the file's order; a child that is met again while it waits closes a cycle. */
const sortByNeed = (
  children: readonly NamedChild[],
  byName: Map<string, NamedChild>,
): NamedChild[] => {
  const done = new Set<NamedChild>()
  const waiting: NamedChild[] = []
  const place = (child: NamedChild): void => {
    waiting.push(child)
    for (const { to, at } of edges(child)) {
      const other = byName.get(to)
      if (other === undefined || done.has(other)) continue
      const start = waiting.indexOf(other)
      if (start < 0) place(other)
      else {
        const cycle = [...waiting.slice(start), other].map(({ name }) => name).join(' -> ')
        report(at, `cycle ${cycle}; take one of these links away`)
      }
    }
    waiting.pop()
    done.add(child)
  }
  for (const child of children) if (!done.has(child)) place(child)
  return [...done]
}

const checkListOrder = (children: readonly NamedChild[]): void => {
  const started = new Set<string>()
  const names = new Set(children.map(({ name }) => name))
  for (const child of children) {
    started.add(child.name)
    for (const { to, at, type } of edges(child)) {
      // What it depends on is waited for, wherever it stands.
      if (started.has(to) || !names.has(to) || type === 'depends_on') continue
      if (type === 'links') {
        warn(at, `"${to}" is started after "${child.name}", as the list says`)
      } else {
        report(at, `"${to}" comes after "${child.name}" in the list, expected it before`)
      }
    }
  }
}

/**
 * Children whose end others wait for. One that says nothing of `restart` ends when it has succeeded; one that
 * is started again for ever would keep them waiting.
 */
export const applyCompletionPolicies = (children: readonly NamedChild[]): NamedChild[] => {
  const awaited = new Map(
    children.flatMap(({ written: { depends_on = [] } }) =>
      depends_on
        .filter(({ is }) => is.condition === 'service_completed_successfully')
        .map(({ is, at }) => [is.child, at] as const),
    ),
  )
  return children.map((child) => {
    const at = awaited.get(child.name)
    if (at === undefined) return child
    const { restart = { policy: 'on-failure' } } = child.written
    if (restart.policy === 'always' || restart.policy === 'unless-stopped') {
      const never = `"${child.name}" never completes, since it has restart: ${restart.policy}`
      report(at, `${never}; write restart: on-failure there`)
    }
    return { ...child, written: { ...child.written, restart } }
  })
}

/** A child that needs the node's own role would wait for itself: a role shows when all run. */
export const checkNeeds = (children: readonly NamedChild[], role: string): void => {
  for (const { written } of children) {
    for (const need of (written.needs ?? []) as Located<string>[]) {
      if (need.is !== role) continue
      reportInvalid(need.at, "another node's role", {
        advice: `cycle ${role} -> ${role}: this node has that role, the child would wait for itself`,
      })
    }
  }
}
