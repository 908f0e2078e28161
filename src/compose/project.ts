import { basename, dirname, resolve } from 'node:path'
import type { Findings } from '../config/config-error.ts'
import { type Around, as, labels, readFields, same, text, unknown, yes } from './forms.ts'
import { loadFiles } from './load.ts'
import type { LoadOptions } from './load-file.ts'
import { STARTED } from './merge.ts'
import { keyOf, type Places } from './read-tree.ts'
import { SERVICE } from './service.ts'
import { serviceEnvironment } from './service-environment.ts'
import {
  type Branch,
  below,
  entriesOf,
  isBranch,
  itemsOf,
  type Path,
  type Tree,
  textOf,
} from './tree.ts'
import type { Lookup } from './variables.ts'

export type ProjectOptions = {
  files: readonly string[]
  /** Of the project; absent: as the file says, or its folder is called. */
  name?: string
  profiles: readonly string[]
  lookup: Lookup
  readFile: LoadOptions['readFile']
  home: string
  findings: Findings
}

/** A Compose project in the form that `docker compose config` gives it. */
export type Project = Branch & { name: string; services: Branch }

/** Reads the files of a project as Compose does. What is wrong is told to `findings`. */
export const readProject = async (options: ProjectOptions): Promise<Project> => {
  const { files, lookup, readFile, findings, home } = options
  const { tree, places } = await loadFiles(files, { lookup, readFile, findings })
  const folder = dirname(files[0] ?? '.')
  const report = reporter(places, findings, files[0] ?? '')
  const around: Around = {
    // An absolute one stays as it was written.
    resolve: (path) =>
      /^(?:\/|[a-z]:)/i.test(path) ? path : resolve(folder, path.replace(/^~(?=\/|$)/, home)),
    lookup,
    report,
  }
  const name = options.name ?? (textOf(tree['name']) || plainName(basename(folder)))
  for (const key of Object.keys(tree)) {
    if (!TOP.has(key) && !key.startsWith('x-')) report([key], unknown(key, [...TOP]))
  }
  const services: [string, Branch][] = []
  for (const [key, written] of entriesOf(tree['services'])) {
    const path = ['services', key]
    if (!isBranch(written)) {
      report(path, 'expected a map with an image, or with build')
      continue
    }
    const service = finish(readFields(written, SERVICE, path, around))
    const environment = await serviceEnvironment(service, path, { ...options, around })
    const { env_file: _, environment: __, ...rest } = service
    services.push([key, { ...rest, ...(environment && { environment }) }])
  }
  const circle = findCircle(new Map(services))
  if (circle)
    report(['services', circle[0] ?? ''], `these wait for each other: ${circle.join(' -> ')}`)
  const enabled = withProfiles(services, options.profiles)
  checkServices(enabled, new Set(services.map(([key]) => key)), report)
  return {
    ...Object.fromEntries(entriesOf(tree).filter(([key]) => key.startsWith('x-'))),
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
  (places: Places, { problem }: Findings, file: string) =>
  (path: Path, message: string): undefined => {
    for (let depth = path.length; depth > 0; depth--) {
      const place = places.get(keyOf(path.slice(0, depth)))
      if (place) return void problem({ ...place, message: `${path.join('.')}: ${message}` })
    }
    problem({ file, message: `${path.join('.')}: ${message}` })
  }

/** A name as Compose makes it of a folder's. */
export const plainName = (folder: string): string =>
  folder
    .toLowerCase()
    .replace(/[^-_a-z0-9]/g, '')
    .replace(/^[-_]+/, '')

/** What follows from other keys. */
const finish = (service: Branch): Branch => {
  const { networks, network_mode, command = null, entrypoint = null, depends_on = {} } = service
  const needs = [
    ...itemsOf(service['links']).map((link) => textOf(link).split(':')[0] ?? ''),
    ...[network_mode, service['ipc'], service['pid']].flatMap(
      (mode) => /^service:(.+)$/.exec(textOf(mode))?.[1] ?? [],
    ),
  ]
  const from = itemsOf(service['volumes_from']).map((one) => textOf(one).split(':')[0] ?? '')
  const implied = Object.fromEntries([
    ...from.filter((name) => name !== 'container').map((name) => [name, STARTED] as const),
    ...needs.map((name) => [name, { ...STARTED, restart: true }] as const),
  ])
  const all = { ...implied, ...(isBranch(depends_on) ? depends_on : {}) }
  return {
    ...service,
    command,
    entrypoint,
    ...(entriesOf(all).length > 0 && { depends_on: all }),
    ...(network_mode === undefined && networks === undefined && { networks: { default: null } }),
  }
}

const withProfiles = (
  services: readonly [string, Branch][],
  profiles: readonly string[],
): [string, Branch][] =>
  services.filter(([, service]) => {
    const own = itemsOf(service['profiles']).map(textOf)
    return own.length === 0 || profiles.includes('*') || own.some((one) => profiles.includes(one))
  })

/** Services of which each waits for the next one, and the last for the first. */
const findCircle = (services: ReadonlyMap<string, Branch>): string[] | undefined => {
  const done = new Set<string>()
  const follow = (name: string, above: readonly string[]): string[] | undefined => {
    if (above.includes(name)) return [...above.slice(above.indexOf(name)), name]
    if (done.has(name)) return undefined
    for (const [next] of entriesOf(services.get(name)?.['depends_on'])) {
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
  services: readonly [string, Branch][],
  all: ReadonlySet<string>,
  report: Around['report'],
): void => {
  const there = new Set(services.map(([name]) => name))
  for (const [name, service] of services) {
    const path = ['services', name]
    if (service['image'] === undefined && service['build'] === undefined) {
      report(path, 'expected image or build')
    }
    for (const [key, twin] of TWINS) {
      const [one, other] = [service[key], below(service, `deploy.resources.${twin}`)]
      if (one === undefined || other === undefined || textOf(one) === textOf(other)) continue
      report([...path, key], `differs from deploy.resources.${twin}; keep one`)
    }
    for (const [other, how] of entriesOf(service['depends_on'])) {
      if (there.has(other) || (isBranch(how) && how['required'] === false)) continue
      const why = all.has(other)
        ? 'is in a profile that is not used'
        : 'is not a service of this project'
      report([...path, 'depends_on'], `${other} ${why}`)
    }
  }
}

const KINDS = {
  networks: as({
    name: text,
    driver: text,
    driver_opts: labels,
    ipam: same,
    external: same,
    internal: yes,
    attachable: yes,
    enable_ipv6: yes,
    labels,
  }),
  volumes: as({ name: text, driver: text, driver_opts: labels, external: same, labels }),
  configs: as({
    name: text,
    file: text,
    environment: text,
    content: text,
    external: same,
    labels,
    template_driver: text,
  }),
  secrets: as({
    name: text,
    file: text,
    environment: text,
    external: same,
    labels,
    driver: text,
    driver_opts: labels,
    template_driver: text,
  }),
}

type Kind = keyof typeof KINDS

/** The names below `kind` that a service uses. */
const used = (service: Branch, kind: Kind): string[] => {
  const found = service[kind]
  if (kind === 'networks') return entriesOf(found).map(([name]) => name)
  return itemsOf(found).flatMap((one) => {
    if (!isBranch(one) || (kind === 'volumes' && one['type'] !== 'volume')) return []
    return textOf(one['source']) || []
  })
}

/** Networks, volumes, configs and secrets that a service uses, by the names that the engine gets. */
const resources = (
  tree: Branch,
  services: readonly [string, Branch][],
  project: string,
  around: Around,
): Branch =>
  Object.fromEntries(
    (Object.keys(KINDS) as Kind[]).flatMap((kind) => {
      const written = isBranch(tree[kind]) ? tree[kind] : {}
      const found = new Map<string, Tree>()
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
  written: Tree,
  project: string,
  around: Around,
): Tree => {
  const found = KINDS[kind](written ?? {}, [kind, key], around)
  if (!isBranch(found)) return {}
  const { external, file, ...rest } = found
  return {
    name: external ? key : `${project}_${key}`,
    ...(kind === 'networks' && { ipam: {} }),
    ...rest,
    ...(external && { external: true, ...(isBranch(external) && external) }),
    ...(file !== undefined && { file: around.resolve(textOf(file)) }),
  }
}
