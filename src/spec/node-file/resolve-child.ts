import { posix } from 'node:path'
import { uniqBy } from 'es-toolkit'
import { type ResolveContext, resolveChildEnvironment } from '../container/child-environment.ts'
import { resolveInjectedFiles } from '../container/injected-files.ts'
import type { RawChild } from '../container/raw-child.ts'
import { DEFAULT_UNHEALTHY_RESTARTS } from '../container/restart.ts'
import { resolveSecurityOptions } from '../container/security-options.ts'
import { resolveTemplates } from '../container/templates.ts'
import { exposesDockerSocket } from '../container/volumes.ts'
import type { NodeValues } from '../settings/settings.ts'
import type { ChildMount, ChildSettings } from '../types.ts'
import type { Located } from '../yaml/value-parser.ts'
import { report, warn } from '../yaml/yaml-value.ts'
import type { NamedChild } from './children.ts'

/** The keys under `serfnode:` that apply to every child. */
type NodeWideOptions = Pick<NodeValues, 'ports' | 'volumes' | 'volumes_from' | 'environment'>

/** Adds the node-wide ports, volumes and `volumes_from` to a child. */
export const addNodeWideOptions = (
  { name, at, raw }: NamedChild,
  { ports, volumes, volumes_from }: NodeWideOptions,
): NamedChild => {
  const targets = new Set(volumes.map(({ parsed }) => parsed.target))
  const childVolumes = (raw.volumes ?? []).filter(({ parsed }) => !targets.has(parsed.target))
  const otherSources = volumes_from.filter(({ parsed }) => parsed !== name)
  return {
    name,
    at,
    raw: {
      ...raw,
      ports: [...(raw.ports ?? []), ...ports],
      volumes: [...childVolumes, ...volumes],
      volumes_from: [...(raw.volumes_from ?? []), ...otherSources],
    },
  }
}

/** Applies the defaults and reads the files that the child refers to. */
export const resolveChild = async (
  { name, raw }: NamedChild,
  nodeWide: NodeWideOptions,
  context: ResolveContext,
): Promise<ChildSettings> => {
  const { environment, env_file, tmpfs = [], labels = [], ...rest } = raw
  const { volumes, volumes_from, ports, expose, links, needs, depends_on, ...others } = rest
  const { configs, secrets, templates = [], security_opt, ...simple } = others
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
    ...simple,
    name,
    image: simple.image ?? '',
    environment: await resolveChildEnvironment(
      { environment, env_file },
      nodeWide.environment,
      context,
    ),
    volumes: checkedMounts(volumes ?? [], tmpfs),
    volumes_from: unique(parsedValues(volumes_from)),
    ports: unique(parsedValues(ports).flat()),
    expose: unique(parsedValues(expose).flat()),
    links: unique(parsedValues(links)),
    depends_on: parsedValues(depends_on).map(({ child, condition }) => ({ child, condition })),
    needs: unique(parsedValues(needs)),
    tmpfs: Object.fromEntries(tmpfs),
    files: await resolveInjectedFiles(
      { ...(configs && { configs }), ...(secrets && { secrets }) },
      context,
    ),
    templates: await resolveTemplates(templates, context, templateTargetCheck(raw)),
    ...(security_opt && { security_opt: await resolveSecurityOptions(security_opt, context) }),
    labels: Object.fromEntries(labels.map((label) => [label.name, label.value ?? ''])),
  }
}

/** Rejects two mounts at the same path, and warns about mounts that expose the Docker socket. */
const checkedMounts = (volumes: Located<ChildMount>[], tmpfs: RawChild['tmpfs']): ChildMount[] => {
  const targets = new Set(tmpfs.map(([path]) => path))
  for (const { parsed, at } of volumes) {
    if (targets.has(parsed.target)) report(at, `a second mount at ${parsed.target}, expected one`)
    if (exposesDockerSocket(parsed)) {
      warn(
        at,
        `${parsed.source} gives this child the Docker socket, and with it root access to the host`,
      )
    }
    targets.add(parsed.target)
  }
  return volumes.map(({ parsed }) => parsed)
}

/**
 * Templates are copied in before the child starts, so a tmpfs would hide them and a read-only root
 * rejects them.
 */
const templateTargetCheck =
  ({ tmpfs = [], volumes = [], read_only = false }: NamedChild['raw']) =>
  (path: string): string | undefined => {
    const isIn = (folder: string) => path === folder || path.startsWith(`${folder}/`)
    const tmpfsPaths = [
      ...tmpfs.map(([folder]) => folder),
      ...volumes.flatMap(({ parsed }) => (parsed.type === 'tmpfs' ? parsed.target : [])),
    ]
    const hidingMount = tmpfsPaths.find(isIn)
    if (hidingMount !== undefined) return `the tmpfs mount at ${hidingMount} would hide it`
    if (!read_only || volumes.some(({ parsed }) => isIn(parsed.target))) return undefined
    const folder = posix.dirname(path)
    return folder === '/'
      ? 'the child is read_only; give the file a target in a volume'
      : `the child is read_only; mount a volume at ${folder} for it`
  }

const parsedValues = <T>(list: readonly Located<T>[] = []): T[] => list.map(({ parsed }) => parsed)

const unique = <T>(list: readonly T[]): T[] => uniqBy(list, (item) => JSON.stringify(item))
