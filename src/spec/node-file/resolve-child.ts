import { posix } from 'node:path'
import { type ResolveContext, resolveChildEnvironment } from '../container/child-environment.ts'
import type { RawChild } from '../container/child-keys.ts'
import { resolveInjectedFiles } from '../container/injected-files.ts'
import { DEFAULT_UNHEALTHY_RESTARTS } from '../container/restart.ts'
import { resolveSecurityOptions } from '../container/security-options.ts'
import { resolveTemplates } from '../container/templates.ts'
import { exposesDockerSocket } from '../container/volumes.ts'
import type { NodeValues } from '../settings/settings.ts'
import type { ChildMount, ChildSettings } from '../types.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, warn } from '../yaml/yaml-value.ts'
import type { NamedChild } from './children.ts'

/** What `serfnode:` adds to every child. */
export type NodeWideOptions = Pick<NodeValues, 'ports' | 'volumes' | 'volumes_from' | 'environment'>

/** The child as written with ports, mounts and siblings of the whole node. */
export const addNodeWideOptions = (
  { name, at, written }: NamedChild,
  { ports, volumes, volumes_from }: NodeWideOptions,
): NamedChild => {
  const targets = new Set(volumes.map(({ is }) => is.target))
  const own = (written.volumes ?? []).filter(({ is }) => !targets.has(is.target))
  const others = volumes_from.filter(({ is }) => is !== name)
  return {
    name,
    at,
    written: {
      ...written,
      ports: [...(written.ports ?? []), ...ports],
      volumes: [...own, ...volumes],
      volumes_from: [...(written.volumes_from ?? []), ...others],
    },
  }
}

/** Fills in what is not written, and reads the files that the child names. */
export const resolveChild = async (
  { name, written }: NamedChild,
  additions: NodeWideOptions,
  around: ResolveContext,
): Promise<ChildSettings> => {
  const { environment, env_file, tmpfs = [], labels = [], ...rest } = written
  const { volumes, volumes_from, ports, expose, links, needs, depends_on, ...others } = rest
  const { configs, secrets, templates = [], security_opt, ...plain } = others
  return {
    pull: 'missing',
    privileged: false,
    cap_add: [],
    cap_drop: [],
    wants: [],
    read_only: false,
    init: false,
    restart: { policy: 'always' },
    restart_unhealthy: DEFAULT_UNHEALTHY_RESTARTS,
    ...plain,
    name,
    image: plain.image ?? '',
    environment: await resolveChildEnvironment(
      { environment, env_file },
      additions.environment,
      around,
    ),
    volumes: checkedMounts(volumes ?? [], tmpfs),
    volumes_from: unique(values(volumes_from)),
    ports: unique(values(ports).flat()),
    expose: unique(values(expose).flat()),
    links: unique(values(links)),
    depends_on: values(depends_on).map(({ child, condition }) => ({ child, condition })),
    needs: unique(values(needs)),
    tmpfs: Object.fromEntries(tmpfs),
    files: await resolveInjectedFiles(
      { ...(configs && { configs }), ...(secrets && { secrets }) },
      around,
      whyNoFile(written),
    ),
    templates: await resolveTemplates(templates, around, whyNoFile(written)),
    ...(security_opt && { security_opt: await resolveSecurityOptions(security_opt, around) }),
    labels: Object.fromEntries(labels.map((label) => [label.name, label.value ?? ''])),
  }
}

/** Refuses two mounts at one path, and warns of those that give the engine away. */
const checkedMounts = (volumes: Located<ChildMount>[], tmpfs: RawChild['tmpfs']): ChildMount[] => {
  const targets = new Set(tmpfs.map(([path]) => path))
  for (const { is, at } of volumes) {
    if (targets.has(is.target)) report(at, `a second mount at ${is.target}, expected one`)
    if (exposesDockerSocket(is)) {
      warn(at, `${is.source} gives this child the Docker engine, and so root on the host`)
    }
    targets.add(is.target)
  }
  return volumes.map(({ is }) => is)
}

/** Files are written before the child starts, and not into what the engine makes at the start. */
const whyNoFile =
  ({ tmpfs = [], volumes = [], read_only = false }: NamedChild['written']) =>
  (path: string): string | undefined => {
    const isIn = (folder: string) => path === folder || path.startsWith(`${folder}/`)
    const inMemory = [
      ...tmpfs.map(([folder]) => folder),
      ...volumes.flatMap(({ is }) => (is.type === 'tmpfs' ? is.target : [])),
    ]
    const hidden = inMemory.find(isIn)
    if (hidden !== undefined) return `the folder in memory at ${hidden} would hide it`
    if (!read_only || volumes.some(({ is }) => isIn(is.target))) return undefined
    const folder = posix.dirname(path)
    return folder === '/'
      ? 'the child is read_only; give the file a target in a volume'
      : `the child is read_only; mount a volume at ${folder} for it`
  }

const values = <T>(list: readonly Located<T>[] = []): T[] => list.map(({ is }) => is)

const unique = <T>(list: readonly T[]): T[] => [
  ...new Map(list.map((each) => [JSON.stringify(each), each])).values(),
]
