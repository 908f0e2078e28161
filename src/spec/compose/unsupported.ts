import {
  asEntries,
  asList,
  asString,
  type ComposeValue,
  getPath,
  isMapping,
} from './compose-value.ts'
import { parseConstraint, partitionPolicy } from './placement.ts'
import type { ComposeProject } from './project.ts'
import { SERVICE_KEYS } from './service-keys.ts'

/** Why some of a project cannot run here, each with what to do instead. */
export const findUnsupported = (project: ComposeProject): string[] => [
  ...asEntries(project.services).flatMap(([name, service]) => ofService(project, name, service)),
  ...(['configs', 'secrets'] as const).flatMap((kind) =>
    asEntries(project[kind]).flatMap(([name, one]) =>
      isMapping(one) && one['external'] !== undefined
        ? `${kind}.${name}: external is not supported; use file, environment or content`
        : [],
    ),
  ),
]

const ofService = (project: ComposeProject, name: string, service: ComposeValue): string[] => {
  if (!isMapping(service)) return []
  const at = (key: string) => `services.${name}.${key}`
  const found = SERVICE_KEYS.flatMap(({ key, is, note, refuses }) => {
    const value = getPath(service, key)
    if (is !== 'refused' || value === undefined || refuses?.(value) === false) return []
    return `${at(key)}: ${refuses ? `${asString(value)} is` : 'is'} not possible here; ${note}`
  })
  const count = Number(asString(getPath(service, 'deploy.replicas') ?? service['scale'] ?? 1))
  const isOne = service['container_name'] !== undefined
  const udp = asList(service['ports']).some(
    (one) => isMapping(one) && one['protocol'] !== 'tcp' && one['published'] !== undefined,
  )
  if (count > 1 && isOne) found.push(`${at('container_name')}: only with one replica, not ${count}`)
  if (count > 1 && udp) found.push(`${at('ports')}: a UDP port leads to one replica, not ${count}`)
  for (const text of asList(getPath(service, 'deploy.placement.constraints')).map(asString)) {
    if (parseConstraint(text)) continue
    const like = 'node.labels.disk == ssd, or node.hostname != h1'
    found.push(
      `${at('deploy.placement.constraints')}: "${text}" is not a constraint such as ${like}`,
    )
  }
  const cut = partitionPolicy(project, service)
  if (cut !== 'both' && cut !== 'majority')
    found.push(`x-serfnode.on_cut of ${name}: expected both or majority, not ${cut}`)
  const own = [project['x-serfnode'], service['x-serfnode']].flatMap(asEntries)
  for (const [key] of own)
    if (key !== 'on_cut') found.push(`x-serfnode.${key}: there is only on_cut`)
  return found
}
