import { suggest } from '../yaml/suggest.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, reportInvalid, warn, type YamlValue } from '../yaml/yaml-value.ts'
import type { NamedChild, RawChildren } from './children.ts'

/**
 * Returns the children in start order. A list keeps its order; in a map, the children named in
 * `depends_on`, `links` and `volumes_from` come first. Reports unknown names and cycles.
 */
export const orderChildren = ({ ordered, children: raw }: RawChildren): NamedChild[] => {
  const names = raw.map(({ name }) => name)
  const children = raw.map((child) =>
    dropMissingOptional(qualifyContainerNames(child, names), names),
  )
  const byName = new Map(children.map((child) => [child.name, child]))
  for (const child of children) checkReferences(child, byName)
  const sorted = sortByDependency(children, byName)
  if (!ordered) return sorted
  checkListOrder(children)
  return children
}

const CONTAINER_PREFIX = 'container:'

/**
 * In Serfnode 2015 `volumes_from` could name any container. A name close to a child's is treated as
 * a typo.
 */
const qualifyContainerNames = (child: NamedChild, names: readonly string[]): NamedChild => {
  const { volumes_from = [] } = child.raw
  const qualified = volumes_from.map((source) => {
    const isChild = names.includes(source.parsed) || suggest(source.parsed, names) !== ''
    if (isChild || source.parsed.startsWith(CONTAINER_PREFIX)) return source
    warn(
      source.at,
      `no child "${source.parsed}" here, so it is treated as a container; to be explicit, write ${CONTAINER_PREFIX}${source.parsed}`,
    )
    return { ...source, parsed: `${CONTAINER_PREFIX}${source.parsed}` }
  })
  return { ...child, raw: { ...child.raw, volumes_from: qualified } }
}

/** Drops optional `depends_on` entries whose child does not exist. */
const dropMissingOptional = (child: NamedChild, names: readonly string[]): NamedChild => {
  const { depends_on } = child.raw
  if (depends_on === undefined) return child
  const existing = depends_on.filter(
    ({ parsed }) => parsed.required || names.includes(parsed.child),
  )
  return { ...child, raw: { ...child.raw, depends_on: existing } }
}

type ChildReference = { to: string; at: YamlValue; type: 'depends_on' | 'links' | 'volumes_from' }

const references = ({ raw }: NamedChild): ChildReference[] => {
  const { depends_on = [], links = [], volumes_from = [] } = raw
  return [
    ...depends_on.map((dependency) => ({
      to: dependency.parsed.child,
      at: dependency.at,
      type: 'depends_on' as const,
    })),
    ...links.map((link) => ({ to: link.parsed.child, at: link.at, type: 'links' as const })),
    ...volumes_from
      .filter(({ parsed }) => !parsed.startsWith(CONTAINER_PREFIX))
      .map((source) => ({ to: source.parsed, at: source.at, type: 'volumes_from' as const })),
  ]
}

const checkReferences = (child: NamedChild, byName: Map<string, NamedChild>): void => {
  for (const { to, at, type } of references(child)) {
    if (byName.has(to)) continue
    const suggestion = suggest(to, byName.keys())
    const hint = type === 'volumes_from' ? '' : '; for a role of another node use "needs"'
    const container = type === 'volumes_from' ? ` else write ${CONTAINER_PREFIX}${to}` : ''
    report(at, `no child "${to}" here${suggestion || hint}${container}`)
  }
}

/**
 * A depth-first topological sort in file order. Reaching a child that is still on the stack is a
 * cycle.
 */
const sortByDependency = (
  children: readonly NamedChild[],
  byName: Map<string, NamedChild>,
): NamedChild[] => {
  const done = new Set<NamedChild>()
  const stack: NamedChild[] = []
  const visit = (child: NamedChild): void => {
    stack.push(child)
    for (const { to, at } of references(child)) {
      const other = byName.get(to)
      if (other === undefined || done.has(other)) continue
      const start = stack.indexOf(other)
      if (start < 0) visit(other)
      else {
        const cycle = [...stack.slice(start), other].map(({ name }) => name).join(' -> ')
        report(at, `cycle ${cycle}; remove one of these links`)
      }
    }
    stack.pop()
    done.add(child)
  }
  for (const child of children) if (!done.has(child)) visit(child)
  return [...done]
}

const checkListOrder = (children: readonly NamedChild[]): void => {
  const started = new Set<string>()
  const names = new Set(children.map(({ name }) => name))
  for (const child of children) {
    started.add(child.name)
    for (const { to, at, type } of references(child)) {
      // A `depends_on` is awaited regardless of the list order.
      if (started.has(to) || !names.has(to) || type === 'depends_on') continue
      if (type === 'links') {
        warn(at, `"${to}" is started after "${child.name}" because of the list order`)
      } else {
        report(at, `"${to}" comes after "${child.name}" in the list, expected it before`)
      }
    }
  }
}

/**
 * A child that others wait on to complete defaults to `restart: on-failure`. A policy that always
 * restarts it is an error, because they would wait forever.
 */
export const applyCompletionPolicies = (children: readonly NamedChild[]): NamedChild[] => {
  const awaited = new Map(
    children.flatMap(({ raw: { depends_on = [] } }) =>
      depends_on
        .filter(({ parsed }) => parsed.condition === 'service_completed_successfully')
        .map(({ parsed, at }) => [parsed.child, at] as const),
    ),
  )
  return children.map((child) => {
    const at = awaited.get(child.name)
    if (at === undefined) return child
    const { restart = { policy: 'on-failure' } } = child.raw
    if (restart.policy === 'always' || restart.policy === 'unless-stopped') {
      const conflict = `"${child.name}" never completes, since it has restart: ${restart.policy}`
      report(at, `${conflict}; write restart: on-failure there`)
    }
    return { ...child, raw: { ...child.raw, restart } }
  })
}

/**
 * A role is advertised only once all children run, so a child that needs its own node's role would
 * deadlock.
 */
export const checkNeeds = (children: readonly NamedChild[], role: string): void => {
  for (const { raw } of children) {
    for (const need of (raw.needs ?? []) as Located<string>[]) {
      if (need.parsed !== role) continue
      reportInvalid(need.at, "another node's role", {
        hint: `cycle ${role} -> ${role}: this node has that role, the child would wait for itself`,
      })
    }
  }
}
