// What `config` prints one to a line.

import { stableHash } from '../../lib/hash.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ComposeProject, ComposeService } from '../../spec/compose/model.ts'

/** By name, except that a service comes after its dependencies. */
export const listServices = ({ services }: ComposeProject): string[] => {
  const ordered = new Set<string>()
  const add = (name: string): void => {
    if (ordered.has(name) || !Object.hasOwn(services, name)) return
    for (const dependency of sortedKeys(services[name]?.depends_on)) add(dependency)
    ordered.add(name)
  }
  for (const name of sortedKeys(services)) add(name)
  return [...ordered]
}

export const sortedKeys = (map: object | undefined): string[] => Object.keys(map ?? {}).sort()

/** The image of each service, and those of its `pre_start` hooks. */
export const listImages = (project: ComposeProject): string[] =>
  Object.entries(project.services).flatMap(([name, service]) => {
    const { image = `${project.name}-${name}`, pre_start = [] } = service
    const others = pre_start.flatMap((hook) => hook.image ?? []).filter((other) => other !== image)
    return [image, ...others]
  })

export const listEnvironment = ({ source }: LoadedProject): string[] =>
  sortedKeys(source.variables).map((name) => `${name}=${source.variables[name]}`)

export const listHashes = ({ services }: ComposeProject, names: readonly string[]): string[] =>
  [...names].sort().map((name) => `${name} ${stableHash(containerSettings(services[name] ?? {}))}`)

/** Leaves out what decides only when, how often and from which build a container is created. */
const containerSettings = (service: ComposeService): object => {
  const { build, depends_on, profiles, pull_policy, scale, deploy, ...settings } = service
  const { replicas, ...deployment } = deploy ?? {}
  return { ...settings, ...(deploy && { deploy: deployment }) }
}
