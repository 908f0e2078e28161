// Checks what no single value shows: references between services, and keys that contradict.

import { asString, getPath } from './compose-value.ts'
import type { ComposeProject } from './model.ts'
import type { NormalizeContext } from './normalizers.ts'

type Services = ComposeProject['services']

/** `enabled` is the part of `all` that the active profiles select. */
export const checkServices = (
  enabled: Services,
  all: Services,
  { report }: NormalizeContext,
): void => {
  const cycle = findCycle(all)
  if (cycle) report(['services', cycle[0] ?? ''], `dependency cycle: ${cycle.join(' -> ')}`)
  for (const [name, service] of Object.entries(enabled)) {
    const path = ['services', name]
    if (service.image === undefined && service.build === undefined) {
      report(path, 'expected image or build')
    }
    for (const [key, deployKey] of DUPLICATE_LIMITS) {
      const [direct, nested] = [service[key], getPath(service, `deploy.resources.${deployKey}`)]
      if (direct !== undefined && nested !== undefined && asString(direct) !== asString(nested))
        report([...path, key], `differs from deploy.resources.${deployKey}; keep one`)
    }
    for (const [dependency, { required }] of Object.entries(service.depends_on ?? {})) {
      if (Object.hasOwn(enabled, dependency) || !required) continue
      const reason = Object.hasOwn(all, dependency)
        ? 'is in a profile that is not enabled'
        : 'is not a service of this project'
      report([...path, 'depends_on'], `${dependency} ${reason}`)
    }
  }
}

/** Limits that can also be set under `deploy.resources`. */
const DUPLICATE_LIMITS = [
  ['mem_limit', 'limits.memory'],
  ['mem_reservation', 'reservations.memory'],
  ['cpus', 'limits.cpus'],
  ['pids_limit', 'limits.pids'],
] as const

/** Finds a cycle in `depends_on`. The first name is repeated at the end. */
const findCycle = (services: Services): string[] | undefined => {
  const visited = new Set<string>()
  const visit = (name: string, stack: readonly string[]): string[] | undefined => {
    if (stack.includes(name)) return [...stack.slice(stack.indexOf(name)), name]
    if (visited.has(name)) return undefined
    for (const next of Object.keys(services[name]?.depends_on ?? {})) {
      const cycle = visit(next, [...stack, name])
      if (cycle) return cycle
    }
    visited.add(name)
    return undefined
  }
  for (const name of Object.keys(services)) {
    const cycle = visit(name, [])
    if (cycle) return cycle
  }
  return undefined
}
