import { isProblem, type StatusLevel } from '../../history/timeline.ts'
import { groupBy } from '../../lib/group-by.ts'
import { joinWords } from '../../views/diagnosis/problem.ts'
import type { DashboardItem } from '../protocol.ts'
import { withUrlProblem } from './urls.ts'

/** Returns a function that finds the services and roles that contain an item or depend on those, transitively. */
export const createImpactFinder = (items: ReadonlyMap<string, DashboardItem>) => {
  const isServiceOrRole = ({ names }: DashboardItem): boolean => names !== undefined
  const dependents = groupBy([...items.values()].filter(isServiceOrRole), ({ needs = [] }) => needs)
  const findContaining = (id: string): string[] => {
    const item = items.get(id)
    return !item ? [] : isServiceOrRole(item) ? [id] : (item.parents ?? []).flatMap(findContaining)
  }
  return ({ id, kind, parts = [] }: DashboardItem): string[] => {
    const affected = new Set((kind === 'host' ? parts : [id]).flatMap(findContaining))
    for (const affectedId of affected)
      for (const dependent of dependents.get(affectedId) ?? []) affected.add(dependent.id)
    return [...affected].filter((other) => other !== id)
  }
}

export const isOut = ({ level, isUnavailable = false }: DashboardItem): boolean =>
  level === 'down' || isUnavailable

/** The level of an item, regardless of its dependencies. */
export const ownLevel = ({ level, lacksDependency }: DashboardItem): StatusLevel =>
  lacksDependency ? 'ok' : level

/** Failing items come first. */
export const byOwnProblem = (a: DashboardItem, b: DashboardItem): number =>
  Number(isProblem({ level: ownLevel(b) })) - Number(isProblem({ level: ownLevel(a) }))

/** Gives a warning to whatever works but needs a service or role that does not. Reads `affects`. */
export const markDependents = (items: Map<string, DashboardItem>): void => {
  const mark = (id: string, needed: string): void => {
    const item = items.get(id)
    for (const part of item?.parts ?? []) mark(part, needed)
    if (item?.level !== 'ok') return
    const state = `${item.state}, but needs ${needed}`
    items.set(id, { ...item, level: 'warn', state, lacksDependency: true })
  }
  const outages = [...items.values()].filter((item) => item.names && isOut(item))
  for (const [id, causes] of groupBy(outages, ({ affects = [] }) => affects)) {
    const needed = joinWords(causes.map(({ name }) => name))
    mark(id, needed)
    // Only a health check tells whether a site answers without what it needs.
    const item = items.get(id)
    if (item?.urls)
      items.set(id, {
        ...item,
        urls: withUrlProblem(item.urls, 'warn', `may fail without ${needed}`),
      })
  }
}
