// The order that `depends_on` gives to the replicas of a command. Pure.

import { toServiceKey } from '../../lib/replica-key.ts'

type ServiceName = { project: string; service: string }

/** `needs` names services of the same project. */
export type ServiceLinks = { project: string; name: string; needs: readonly string[] }

const keyOf = ({ project, service }: ServiceName): string => toServiceKey(project, service)

/** These services and all that they depend on, directly or not. Services of two files may form a cycle. */
export const withDependencies = (
  names: readonly string[],
  needsOf: (name: string) => readonly string[] | undefined,
): string[] => {
  const found = new Set(names)
  for (const name of found) for (const dependency of needsOf(name) ?? []) found.add(dependency)
  return [...found]
}

export const dependsOn = (
  { project, service }: ServiceName,
  dependency: ServiceName,
  graph: readonly ServiceLinks[],
): boolean =>
  project === dependency.project &&
  service !== dependency.service &&
  withDependencies(
    [service],
    (name) => graph.find((each) => each.project === project && each.name === name)?.needs,
  ).includes(dependency.service)

/** Groups the items so that each depends only on items of earlier groups. */
export const inStartOrder = <Item extends ServiceName>(
  items: readonly Item[],
  graph: readonly ServiceLinks[],
): Item[][] => {
  if (items.length === 0) return []
  const services = [...new Map(items.map((item) => [keyOf(item), item])).values()]
  const blocked = new Set(
    services.filter((each) => services.some((other) => dependsOn(each, other, graph))).map(keyOf),
  )
  const first = items.filter((item) => !blocked.has(keyOf(item)))
  if (first.length === 0) return [[...items]]
  return [
    first,
    ...inStartOrder(
      items.filter((item) => blocked.has(keyOf(item))),
      graph,
    ),
  ]
}
