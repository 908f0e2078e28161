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

/** Lists everything in a project that Serfnode cannot run, each with what to do instead. */
export const findUnsupported = (project: ComposeProject): string[] => [
  ...asEntries(project.services).flatMap(([name, service]) =>
    findUnsupportedInService(project, name, service),
  ),
  ...(['configs', 'secrets'] as const).flatMap((kind) =>
    asEntries(project[kind]).flatMap(([name, resource]) =>
      isMapping(resource) && resource['external'] !== undefined
        ? `${kind}.${name}: external is not supported; use file, environment or content`
        : [],
    ),
  ),
]

const findUnsupportedInService = (
  project: ComposeProject,
  name: string,
  service: ComposeValue,
): string[] => {
  if (!isMapping(service)) return []
  const pathTo = (key: string) => `services.${name}.${key}`
  const problems = SERVICE_KEYS.flatMap(({ key, support, note, rejects }) => {
    const value = getPath(service, key)
    if (support !== 'rejected' || value === undefined || rejects?.(value) === false) return []
    return `${pathTo(key)}: ${rejects ? `${asString(value)} is ` : ''}not supported; ${note}`
  })
  const count = Number(asString(getPath(service, 'deploy.replicas') ?? service['scale'] ?? 1))
  const hasFixedName = service['container_name'] !== undefined
  const publishesUdp = asList(service['ports']).some(
    (port) => isMapping(port) && port['protocol'] !== 'tcp' && port['published'] !== undefined,
  )
  if (count > 1 && hasFixedName)
    problems.push(`${pathTo('container_name')}: needs exactly one replica, not ${count}`)
  if (count > 1 && publishesUdp)
    problems.push(
      `${pathTo('ports')}: a published UDP port needs exactly one replica, not ${count}`,
    )
  for (const text of asList(getPath(service, 'deploy.placement.constraints')).map(asString)) {
    if (parseConstraint(text)) continue
    const examples = 'node.labels.disk == ssd, or node.hostname != h1'
    problems.push(
      `${pathTo('deploy.placement.constraints')}: "${text}" is not a constraint such as ${examples}`,
    )
  }
  const policy = partitionPolicy(project, service)
  if (policy !== 'both' && policy !== 'majority')
    problems.push(`x-serfnode.on_cut of ${name}: expected both or majority, not ${policy}`)
  const extensionEntries = [project['x-serfnode'], service['x-serfnode']].flatMap(asEntries)
  for (const [key] of extensionEntries)
    if (key !== 'on_cut' && key !== 'restart_unhealthy')
      problems.push(`x-serfnode.${key}: unknown key`)
  return problems
}
