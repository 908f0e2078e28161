// Finds what Compose may accept but Serfnode cannot run. Only `config` and the commands that create
// containers refuse it, so that such a project can still be inspected and removed.

import { INGRESS_PROJECT, RESERVED_PROJECT_MESSAGE } from '../ingress/system-project.ts'
import { supportRows } from '../keys/table.ts'
import { MAX_REPLICAS, SERVICE_NAME_PATTERN } from '../service/service-spec.ts'
import { getPath } from './compose-value.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import { findNetworkProblems } from './networks/check-networks.ts'
import { type Finding, findIf } from './parse/context.ts'
import { parseConstraint, replicaCount } from './placement.ts'

const REJECTED_ROWS = supportRows().filter(({ support }) => support.level === 'rejected')

/** Each finding says what to do instead. `project` may have only some of the `enabled` services. */
export const findUnsupported = (project: ComposeProject, enabled = project.services): Finding[] => [
  ...Object.entries(project.services).flatMap(([name, service]) =>
    [
      ...findRejectedKeys(service),
      ...findInvalidName(name),
      ...findRepeatedContainerName(name, project),
      ...findReplicaConflicts(service),
      ...findInvalidConstraints(service),
    ].map(({ path, message }) => ({ path: ['services', name, ...path], message })),
  ),
  ...findNetworkProblems(project, enabled),
  ...findSwarmFiles(project),
  ...findIf(
    project.name === INGRESS_PROJECT,
    ['name'],
    `${RESERVED_PROJECT_MESSAGE}; choose another name`,
  ),
]

const findRejectedKeys = (service: ComposeService): Finding[] =>
  REJECTED_ROWS.flatMap(({ key, path, support: { note, findRejected } }) => {
    if (service[key] === undefined) return []
    const value = findRejected?.(service[key])
    if ((findRejected ? value : getPath(service, path)) === undefined) return []
    return {
      path: path.split('.'),
      message: `${value ? `${value} is ` : ''}not supported; ${note}`,
    }
  })

const findInvalidName = (name: string): Finding[] => {
  const message = `"${name}" cannot name a service; use up to 63 letters, digits, "_", "." and "-", beginning with a letter or digit`
  return SERVICE_NAME_PATTERN.test(name) ? [] : [{ path: [], message }]
}

const findRepeatedContainerName = (name: string, { services }: ComposeProject): Finding[] => {
  const wanted = services[name]?.container_name
  const first = Object.keys(services).find((other) => services[other]?.container_name === wanted)
  const message = `${wanted} is already the name of the container of ${first}`
  return findIf(wanted && first !== name, ['container_name'], message)
}

const findReplicaConflicts = (service: ComposeService): Finding[] => {
  const count = replicaCount(service)
  if (count <= 1) return []
  const needsOne = `needs exactly one replica, not ${count}`
  return [
    ...(count > MAX_REPLICAS ? [{ path: [], message: `${MAX_REPLICAS} replicas at most` }] : []),
    ...(service.container_name ? [{ path: ['container_name'], message: needsOne }] : []),
  ]
}

const findInvalidConstraints = ({ deploy }: ComposeService): Finding[] =>
  (deploy?.placement?.constraints ?? [])
    .filter((text) => !parseConstraint(text))
    .map((text) => ({
      path: ['deploy', 'placement', 'constraints'],
      message: `"${text}" is not a constraint such as node.labels.disk == ssd, or node.hostname != h1`,
    }))

/** Configs and secrets that only Swarm can supply. */
const findSwarmFiles = (project: ComposeProject): Finding[] =>
  (['configs', 'secrets'] as const).flatMap((kind) =>
    Object.entries(project[kind] ?? {}).flatMap(([name, file]) =>
      ['external', 'driver', 'template_driver']
        .filter((key) => key in file)
        .map((key) => ({
          path: [kind, name, key],
          message: `not supported; use file${kind === 'configs' ? ', content' : ''} or environment`,
        })),
    ),
  )
