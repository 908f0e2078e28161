// Turns the merged content of a project's files into the typed model, and reports what is wrong.

import { checkServices } from './check-project.ts'
import { asEntries, asList, asString, type ComposeMapping, isMapping } from './compose-value.ts'
import { DEFAULT_DEPENDENCY } from './merge.ts'
import type { ComposeProject, ComposeService } from './model.ts'
import { SERVICE_NORMALIZERS } from './normalize-service.ts'
import { type NormalizeContext, normalizeFields, unknownKeyMessage } from './normalizers.ts'
import { collectResources } from './resources.ts'

export type ParseContext = NormalizeContext

/** Parses every service, whatever its profiles. `env_file` and `label_file` are not read. */
export const parseServices = (
  tree: ComposeMapping,
  context: ParseContext,
): Record<string, ComposeService> =>
  Object.fromEntries(
    asEntries(tree['services']).flatMap(([name, raw]) => {
      const path = ['services', name]
      if (!isMapping(raw))
        return context.report(path, 'expected a map with an image, or with build') ?? []
      const service = addImpliedKeys(normalizeFields(raw, SERVICE_NORMALIZERS, path, context))
      return [[name, service as ComposeService]]
    }),
  )

type ProjectParts = {
  name: string
  /** The services that the active profiles select. */
  enabled: ComposeProject['services']
  all: ComposeProject['services']
}

/** Parses the other top-level keys, and checks the references of the enabled services. */
export const assembleProject = (
  tree: ComposeMapping,
  { name, enabled, all }: ProjectParts,
  context: ParseContext,
): ComposeProject => {
  for (const key of Object.keys(tree)) {
    if (!TOP_LEVEL_KEYS.has(key) && !key.startsWith('x-'))
      context.report([key], unknownKeyMessage(key, [...TOP_LEVEL_KEYS]))
  }
  checkServices(enabled, all, context)
  return {
    ...Object.fromEntries(asEntries(tree).filter(([key]) => key.startsWith('x-'))),
    name,
    services: enabled,
    ...collectResources(tree, Object.entries(enabled), name, context),
  }
}

const TOP_LEVEL_KEYS = new Set([
  'version',
  'name',
  'include',
  'services',
  'networks',
  'volumes',
  'configs',
  'secrets',
])

/** Adds what other keys imply: dependencies on linked services, and the default network. */
const addImpliedKeys = (service: ComposeMapping): ComposeMapping => {
  const { networks, network_mode, command = null, entrypoint = null, depends_on = {} } = service
  const linked = [
    ...asList(service['links']).map((link) => asString(link).split(':')[0] ?? ''),
    ...[network_mode, service['ipc'], service['pid']].flatMap(
      (mode) => /^service:(.+)$/.exec(asString(mode))?.[1] ?? [],
    ),
  ]
  const volumeSources = asList(service['volumes_from']).map(
    (source) => asString(source).split(':')[0] ?? '',
  )
  const implied = Object.fromEntries([
    ...volumeSources
      .filter((name) => name !== 'container')
      .map((name) => [name, DEFAULT_DEPENDENCY] as const),
    ...linked.map((name) => [name, { ...DEFAULT_DEPENDENCY, restart: true }] as const),
  ])
  const dependencies = { ...implied, ...(isMapping(depends_on) ? depends_on : {}) }
  return {
    ...service,
    command,
    entrypoint,
    ...(asEntries(dependencies).length > 0 && { depends_on: dependencies }),
    ...(network_mode === undefined && networks === undefined && { networks: { default: null } }),
  }
}
