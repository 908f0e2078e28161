// What the command line of `compose run` changes in its service. Pure.
import { resolve } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import type {
  ComposeMount,
  ComposePort,
  ComposeProject,
  ComposeService,
} from '../../spec/compose/model.ts'
import { parseMountOption, parsePortOption } from '../../spec/compose/parse/option-values.ts'
import { tokenizeCommand } from '../../spec/container/command.ts'

export type ServiceOverrides = {
  command: string[]
  entrypoint?: string
  user?: string
  workdir?: string
  capAdd?: string[]
  capDrop?: string[]
  label?: string[]
  volume?: string[]
  publish?: string[]
  servicePorts?: boolean
}

type Surroundings = { environment: Readonly<Record<string, string>>; cwd: string; home: string }

/** The project in which `name` is the one-off container. `usesLocalPath`: a `--volume` is a path. */
export const overrideService = <Project extends ComposeProject>(
  project: Project,
  name: string,
  overrides: ServiceOverrides,
  surroundings: Surroundings,
): { project: Project; usesLocalPath: boolean } => {
  const { container_name: _, ...service } = project.services[name] ?? {}
  const { user, workdir, capAdd = [], capDrop = [], label = [], publish = [] } = overrides
  const mounts = (overrides.volume ?? []).map((text) => parseMount(text, surroundings))
  const isReplaced = ({ target }: ComposeMount) => mounts.some((mount) => mount.target === target)
  const overridden: ComposeService = {
    ...service,
    ...overrideCommand(overrides),
    ...(user && { user }),
    ...(workdir && { working_dir: workdir }),
    ...(capAdd.length + capDrop.length > 0 && {
      cap_add: without([...(service.cap_add ?? []), ...capAdd], capDrop),
      cap_drop: [...without(service.cap_drop ?? [], capAdd), ...capDrop],
    }),
    environment: { ...service.environment, ...surroundings.environment },
    labels: { ...service.labels, ...Object.fromEntries(label.map(parseLabel)) },
    volumes: [...(service.volumes ?? []).filter((mount) => !isReplaced(mount)), ...mounts],
    ...(!overrides.servicePorts && { ports: publish.flatMap(parsePort) }),
  }
  // A volume that the file does not declare is one of the engine, under that very name.
  const engineVolumes = mounts.flatMap(({ type, source }) =>
    type === 'volume' && source ? [[source, { name: source, external: true }] as const] : [],
  )
  return {
    project: {
      ...project,
      services: { ...project.services, [name]: overridden },
      volumes: { ...Object.fromEntries(engineVolumes), ...project.volumes },
    },
    usesLocalPath: mounts.some(({ type }) => type === 'bind'),
  }
}

/** A new entrypoint also discards the command of the service. */
const overrideCommand = ({ command, entrypoint }: ServiceOverrides): ComposeService => {
  if (entrypoint === undefined) return command.length > 0 ? { command } : {}
  const words = tokenizeCommand(entrypoint)
  if (!Array.isArray(words)) throw new CommandError('usage', `--entrypoint: ${words.problem}`)
  return { entrypoint: words.map(({ text }) => text), command }
}

const without = (items: readonly string[], excluded: readonly string[]): string[] =>
  items.filter((item) => !excluded.includes(item))

const parseLabel = (text: string): [string, string] => {
  const at = text.indexOf('=')
  if (at > 0) return [text.slice(0, at), text.slice(at + 1)]
  throw new CommandError('usage', `--label ${text}: expected KEY=VALUE`)
}

const parsePort = (text: string): ComposePort[] => {
  const ports = parsePortOption(text)
  if (ports) return ports
  throw new CommandError('usage', `--publish ${text}: expected ports such as 8080:80`)
}

const parseMount = (text: string, { cwd, home }: Surroundings): ComposeMount => {
  const toAbsolute = (path: string): string => resolve(cwd, path.replace(/^~(?=\/|$)/, home))
  const mount = parseMountOption(text, toAbsolute)
  if (mount) return mount
  throw new CommandError('usage', `--volume ${text}: expected SOURCE:/PATH, with an absolute path`)
}
