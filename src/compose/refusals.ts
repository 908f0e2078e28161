import { KEYS } from './engine-words.ts'
import { onCut, readConstraint } from './placement.ts'
import type { Project } from './project.ts'
import { below, entriesOf, isBranch, itemsOf, type Tree, textOf } from './tree.ts'

/** Why some of a project cannot run here, each with what to do instead. */
export const refusals = (project: Project): string[] => [
  ...entriesOf(project.services).flatMap(([name, service]) => ofService(project, name, service)),
  ...(['configs', 'secrets'] as const).flatMap((kind) =>
    entriesOf(project[kind]).flatMap(([name, one]) =>
      isBranch(one) && one['external'] !== undefined
        ? `${kind}.${name}: external is not supported; use file, environment or content`
        : [],
    ),
  ),
]

const ofService = (project: Project, name: string, service: Tree): string[] => {
  if (!isBranch(service)) return []
  const at = (key: string) => `services.${name}.${key}`
  const found = KEYS.flatMap(({ key, is, note, refuses }) => {
    const value = below(service, key)
    if (is !== 'refused' || value === undefined || refuses?.(value) === false) return []
    return `${at(key)}: ${refuses ? `${textOf(value)} is` : 'is'} not possible here; ${note}`
  })
  const count = Number(textOf(below(service, 'deploy.replicas') ?? service['scale'] ?? 1))
  const isOne = service['container_name'] !== undefined
  const udp = itemsOf(service['ports']).some(
    (one) => isBranch(one) && one['protocol'] !== 'tcp' && one['published'] !== undefined,
  )
  if (count > 1 && isOne) found.push(`${at('container_name')}: only with one replica, not ${count}`)
  if (count > 1 && udp) found.push(`${at('ports')}: a UDP port leads to one replica, not ${count}`)
  for (const text of itemsOf(below(service, 'deploy.placement.constraints')).map(textOf)) {
    if (readConstraint(text)) continue
    const like = 'node.labels.disk == ssd, or node.hostname != h1'
    found.push(
      `${at('deploy.placement.constraints')}: "${text}" is not a constraint such as ${like}`,
    )
  }
  const cut = onCut(project, service)
  if (cut !== 'both' && cut !== 'majority')
    found.push(`x-serfnode.on_cut of ${name}: expected both or majority, not ${cut}`)
  const own = [project['x-serfnode'], service['x-serfnode']].flatMap(entriesOf)
  for (const [key] of own)
    if (key !== 'on_cut') found.push(`x-serfnode.${key}: there is only on_cut`)
  return found
}
