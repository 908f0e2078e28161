import {
  asEntries,
  asList,
  asMapping,
  asString,
  type ComposeMapping,
  type ComposeValue,
  isMapping,
} from './compose-value.ts'
import {
  labels,
  mapping,
  type NormalizeContext,
  string,
  trueOrOmitted,
  unchanged,
} from './normalizers.ts'

const RESOURCE_NORMALIZERS = {
  networks: mapping({
    name: string,
    driver: string,
    driver_opts: labels,
    ipam: unchanged,
    external: unchanged,
    internal: trueOrOmitted,
    attachable: trueOrOmitted,
    enable_ipv6: trueOrOmitted,
    labels,
  }),
  volumes: mapping({
    name: string,
    driver: string,
    driver_opts: labels,
    external: unchanged,
    labels,
  }),
  configs: mapping({
    name: string,
    file: string,
    environment: string,
    content: string,
    external: unchanged,
    labels,
    template_driver: string,
  }),
  secrets: mapping({
    name: string,
    file: string,
    environment: string,
    external: unchanged,
    labels,
    driver: string,
    driver_opts: labels,
    template_driver: string,
  }),
}

type ResourceKind = keyof typeof RESOURCE_NORMALIZERS

/**
 * The top-level networks, volumes, configs and secrets that the services use, each with its Docker
 * name.
 */
export const collectResources = (
  tree: ComposeMapping,
  services: readonly [string, ComposeMapping][],
  project: string,
  context: NormalizeContext,
): ComposeMapping =>
  Object.fromEntries(
    (Object.keys(RESOURCE_NORMALIZERS) as ResourceKind[]).flatMap((kind) => {
      const declared = asMapping(tree[kind])
      const used = new Map<string, ComposeValue>()
      for (const [name, service] of services) {
        for (const key of referencedKeys(service, kind)) {
          if (used.has(key)) continue
          if (declared[key] === undefined && !(kind === 'networks' && key === 'default')) {
            context.report(
              ['services', name, kind],
              `${key} is not defined in the top-level ${kind}`,
            )
          }
          used.set(key, normalizeResource(kind, key, declared[key] ?? {}, project, context))
        }
      }
      return used.size === 0 ? [] : [[kind, Object.fromEntries(used)]]
    }),
  )

/** The keys under the top-level `kind` that a service refers to. */
const referencedKeys = (service: ComposeMapping, kind: ResourceKind): string[] => {
  const references = service[kind]
  if (kind === 'networks') return asEntries(references).map(([name]) => name)
  return asList(references).flatMap((entry) => {
    if (!isMapping(entry) || (kind === 'volumes' && entry['type'] !== 'volume')) return []
    return asString(entry['source']) || []
  })
}

const normalizeResource = (
  kind: ResourceKind,
  key: string,
  raw: ComposeValue,
  project: string,
  context: NormalizeContext,
): ComposeValue => {
  const resource = RESOURCE_NORMALIZERS[kind](raw ?? {}, [kind, key], context)
  if (!isMapping(resource)) return {}
  const { external, file, ...rest } = resource
  return {
    name: external ? key : `${project}_${key}`,
    ...(kind === 'networks' && { ipam: {} }),
    ...rest,
    ...(external && { external: true, ...(isMapping(external) && external) }),
    ...(file !== undefined && { file: context.resolve(asString(file)) }),
  }
}
