import { basename, dirname, resolve } from 'node:path'
import type { Diagnostics } from '../yaml/config-error.ts'
import {
  asEntries,
  asList,
  asString,
  type ComposeMapping,
  type ComposeValue,
  getPath,
  isMapping,
  type KeyPath,
} from './compose-value.ts'
import type { VariableLookup } from './interpolate.ts'
import type { ComposeLoadOptions } from './load-file.ts'
import { loadFiles } from './load-files.ts'
import { DEFAULT_DEPENDENCY } from './merge.ts'
import { SERVICE_NORMALIZERS } from './normalize-service.ts'
import {
  labels,
  mapping,
  type NormalizeContext,
  normalizeFields,
  string,
  trueOrOmitted,
  unchanged,
  unknownKeyMessage,
} from './normalizers.ts'
import { type LocationMap, locationKey } from './parse-documents.ts'
import { resolveServiceEnvironment } from './service-environment.ts'

export type ComposeProjectOptions = {
  files: readonly string[]
  /** Of the project; absent: as the file says, or its folder is called. */
  name?: string
  profiles: readonly string[]
  lookup: VariableLookup
  readFile: ComposeLoadOptions['readFile']
  home: string
  findings: Diagnostics
}

/** A Compose project in the form that `docker compose config` gives it. */
export type ComposeProject = ComposeMapping & { name: string; services: ComposeMapping }

/** Reads the files of a project as Compose does. What is wrong is told to `findings`. */
export const readComposeProject = async (
  options: ComposeProjectOptions,
): Promise<ComposeProject> => {
  const { files, lookup, readFile, findings, home } = options
  const { tree, places } = await loadFiles(files, { lookup, readFile, findings })
  const folder = dirname(files[0] ?? '.')
  const report = reporter(places, findings, files[0] ?? '')
  const around: NormalizeContext = {
    // An absolute one stays as it was written.
    resolve: (path) =>
      /^(?:\/|[a-z]:)/i.test(path) ? path : resolve(folder, path.replace(/^~(?=\/|$)/, home)),
    lookup,
    report,
  }
  const name = options.name ?? (asString(tree['name']) || normalizeProjectName(basename(folder)))
  for (const key of Object.keys(tree)) {
    if (!TOP.has(key) && !key.startsWith('x-')) report([key], unknownKeyMessage(key, [...TOP]))
  }
  const services: [string, ComposeMapping][] = []
  for (const [key, written] of asEntries(tree['services'])) {
    const path = ['services', key]
    if (!isMapping(written)) {
      report(path, 'expected a map with an image, or with build')
      continue
    }
    const service = finish(normalizeFields(written, SERVICE_NORMALIZERS, path, around))
    const environment = await resolveServiceEnvironment(service, path, { ...options, around })
    const { env_file: _, environment: __, ...rest } = service
    services.push([key, { ...rest, ...(environment && { environment }) }])
  }
  const circle = findCircle(new Map(services))
  if (circle)
    report(['services', circle[0] ?? ''], `these wait for each other: ${circle.join(' -> ')}`)
  const enabled = withProfiles(services, options.profiles)
  checkServices(enabled, new Set(services.map(([key]) => key)), report)
  return {
    ...Object.fromEntries(asEntries(tree).filter(([key]) => key.startsWith('x-'))),
    name,
    services: Object.fromEntries(enabled),
    ...resources(tree, enabled, name, around),
  }
}

const TOP = new Set([
  'version',
  'name',
  'include',
  'services',
  'networks',
  'volumes',
  'configs',
  'secrets',
])

const reporter =
  (places: LocationMap, { problem }: Diagnostics, file: string) =>
  (path: KeyPath, message: string): undefined => {
    for (let depth = path.length; depth > 0; depth--) {
      const place = places.get(locationKey(path.slice(0, depth)))
      if (place) return void problem({ ...place, message: `${path.join('.')}: ${message}` })
    }
    problem({ file, message: `${path.join('.')}: ${message}` })
  }

/** A name as Compose makes it of a folder's. */
export const normalizeProjectName = (folder: string): string =>
  folder
    .toLowerCase()
    .replace(/[^-_a-z0-9]/g, '')
    .replace(/^[-_]+/, '')

/** What follows from other keys. */
const finish = (service: ComposeMapping): ComposeMapping => {
  const { networks, network_mode, command = null, entrypoint = null, depends_on = {} } = service
  const needs = [
    ...asList(service['links']).map((link) => asString(link).split(':')[0] ?? ''),
    ...[network_mode, service['ipc'], service['pid']].flatMap(
      (mode) => /^service:(.+)$/.exec(asString(mode))?.[1] ?? [],
    ),
  ]
  const from = asList(service['volumes_from']).map((one) => asString(one).split(':')[0] ?? '')
  const implied = Object.fromEntries([
    ...from
      .filter((name) => name !== 'container')
      .map((name) => [name, DEFAULT_DEPENDENCY] as const),
    ...needs.map((name) => [name, { ...DEFAULT_DEPENDENCY, restart: true }] as const),
  ])
  const all = { ...implied, ...(isMapping(depends_on) ? depends_on : {}) }
  return {
    ...service,
    command,
    entrypoint,
    ...(asEntries(all).length > 0 && { depends_on: all }),
    ...(network_mode === undefined && networks === undefined && { networks: { default: null } }),
  }
}

const withProfiles = (
  services: readonly [string, ComposeMapping][],
  profiles: readonly string[],
): [string, ComposeMapping][] =>
  services.filter(([, service]) => {
    const own = asList(service['profiles']).map(asString)
    return own.length === 0 || profiles.includes('*') || own.some((one) => profiles.includes(one))
  })

/** Services of which each waits for the next one, and the last for the first. */
const findCircle = (services: ReadonlyMap<string, ComposeMapping>): string[] | undefined => {
  const done = new Set<string>()
  const follow = (name: string, above: readonly string[]): string[] | undefined => {
    if (above.includes(name)) return [...above.slice(above.indexOf(name)), name]
    if (done.has(name)) return undefined
    for (const [next] of asEntries(services.get(name)?.['depends_on'])) {
      const found = follow(next, [...above, name])
      if (found) return found
    }
    done.add(name)
    return undefined
  }
  for (const name of services.keys()) {
    const found = follow(name, [])
    if (found) return found
  }
  return undefined
}

/** The same limit by two names. */
const TWINS = [
  ['mem_limit', 'limits.memory'],
  ['mem_reservation', 'reservations.memory'],
  ['cpus', 'limits.cpus'],
  ['pids_limit', 'limits.pids'],
] as const

const checkServices = (
  services: readonly [string, ComposeMapping][],
  all: ReadonlySet<string>,
  report: NormalizeContext['report'],
): void => {
  const there = new Set(services.map(([name]) => name))
  for (const [name, service] of services) {
    const path = ['services', name]
    if (service['image'] === undefined && service['build'] === undefined) {
      report(path, 'expected image or build')
    }
    for (const [key, twin] of TWINS) {
      const [one, other] = [service[key], getPath(service, `deploy.resources.${twin}`)]
      if (one === undefined || other === undefined || asString(one) === asString(other)) continue
      report([...path, key], `differs from deploy.resources.${twin}; keep one`)
    }
    for (const [other, how] of asEntries(service['depends_on'])) {
      if (there.has(other) || (isMapping(how) && how['required'] === false)) continue
      const why = all.has(other)
        ? 'is in a profile that is not used'
        : 'is not a service of this project'
      report([...path, 'depends_on'], `${other} ${why}`)
    }
  }
}

const KINDS = {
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

type Kind = keyof typeof KINDS

/** The names below `kind` that a service uses. */
const used = (service: ComposeMapping, kind: Kind): string[] => {
  const found = service[kind]
  if (kind === 'networks') return asEntries(found).map(([name]) => name)
  return asList(found).flatMap((one) => {
    if (!isMapping(one) || (kind === 'volumes' && one['type'] !== 'volume')) return []
    return asString(one['source']) || []
  })
}

/** Networks, volumes, configs and secrets that a service uses, by the names that the engine gets. */
const resources = (
  tree: ComposeMapping,
  services: readonly [string, ComposeMapping][],
  project: string,
  around: NormalizeContext,
): ComposeMapping =>
  Object.fromEntries(
    (Object.keys(KINDS) as Kind[]).flatMap((kind) => {
      const written = isMapping(tree[kind]) ? tree[kind] : {}
      const found = new Map<string, ComposeValue>()
      for (const [name, service] of services) {
        for (const key of used(service, kind)) {
          if (found.has(key)) continue
          if (written[key] === undefined && !(kind === 'networks' && key === 'default')) {
            around.report(
              ['services', name, kind],
              `${key} is not defined in the top-level ${kind}`,
            )
          }
          found.set(key, resource(kind, key, written[key] ?? {}, project, around))
        }
      }
      return found.size === 0 ? [] : [[kind, Object.fromEntries(found)]]
    }),
  )

const resource = (
  kind: Kind,
  key: string,
  written: ComposeValue,
  project: string,
  around: NormalizeContext,
): ComposeValue => {
  const found = KINDS[kind](written ?? {}, [kind, key], around)
  if (!isMapping(found)) return {}
  const { external, file, ...rest } = found
  return {
    name: external ? key : `${project}_${key}`,
    ...(kind === 'networks' && { ipam: {} }),
    ...rest,
    ...(external && { external: true, ...(isMapping(external) && external) }),
    ...(file !== undefined && { file: around.resolve(asString(file)) }),
  }
}
