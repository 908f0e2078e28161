import type { MountPoint, MountSpec } from '../../drivers/docker/container-types.ts'
import { isWithin, normalizeMountPath } from '../../spec/container/mount-path.ts'
import type { ChildMount, ChildSettings } from '../../spec/types.ts'
import { isFileMount } from '../files/file-volume.ts'
import { isAnonymousVolume } from '../labels.ts'
import { shareableMounts, socketSources } from '../volumes/shareable-mounts.ts'
import { isExternalContainer } from './observe-children.ts'
import type { ParentNode } from './parent-node.ts'

type ChildMounts = {
  mounts: MountSpec[]
  binds: string[]
  /** The anonymous volumes among them that belong to the node or to siblings. */
  borrowed: string[]
  warnings: string[]
}

/**
 * A child's mounts: the node's shareable mounts, those of the containers in `volumes_from`, and its
 * own. At the same target, the later one wins.
 */
export const childMounts = (
  child: Pick<ChildSettings, 'volumes' | 'volumes_from' | 'tmpfs'>,
  node: ParentNode,
  volumeSources: ReadonlyMap<string, readonly MountPoint[]>,
): ChildMounts => {
  const inherited = [
    { from: '', mounts: shareableMounts(node.inspect.Mounts, node) },
    ...child.volumes_from.map((from) => ({
      from,
      mounts: withoutFiles(volumeSources.get(from) ?? []),
    })),
  ]
  const byTarget = new Map<string, { spec: MountSpec; from?: string; declared?: ChildMount }>()
  for (const { from, mounts } of inherited) {
    for (const mount of mounts.filter(({ Type }) => Type === 'bind' || Type === 'volume')) {
      byTarget.set(normalizeMountPath(mount.Destination), { spec: fromMountPoint(mount), from })
    }
  }
  for (const declared of child.volumes) {
    byTarget.set(normalizeMountPath(declared.target), { spec: fromChildMount(declared), declared })
  }
  for (const target of Object.keys(child.tmpfs)) byTarget.delete(normalizeMountPath(target))

  // A sibling may have got these volumes from an external container.
  const external = new Set(
    [...volumeSources].flatMap(([from, mounts]) =>
      isExternalContainer(from) ? mounts.map(({ Name }) => Name) : [],
    ),
  )

  // The engine lists mounts in any order, and the order must not change the spec hash.
  const entries = [...byTarget.values()].sort((a, b) => (a.spec.Target < b.spec.Target ? -1 : 1))
  const sockets = socketSources(node.inspect.Mounts, node)
  return {
    // The engine creates the missing source of a Bind, as for `docker run -v`, but not that of a
    // Mount.
    binds: entries.flatMap(({ declared }) =>
      declared && usesBindSyntax(declared) ? [formatBind(declared)] : [],
    ),
    mounts: entries.flatMap(({ spec, declared }) =>
      declared && usesBindSyntax(declared) ? [] : [spec],
    ),
    // The volumes of an external container are not ours to remove.
    borrowed: entries
      .filter(({ from, spec: { Type } }) => from !== undefined && Type === 'volume')
      .flatMap(({ spec: { Source } }) => (Source && isAnonymousVolume(Source) ? [Source] : []))
      .filter((volume) => !external.has(volume)),
    warnings: entries
      .filter(({ spec }) => sockets.some((socket) => exposesPath(spec, socket)))
      .map(
        ({ spec }) =>
          `the mount at ${spec.Target} gives it the Docker socket, and so root on this host`,
      ),
  }
}

/** The configs and secrets of a child are not passed on to its siblings. */
const withoutFiles = (mounts: readonly MountPoint[]): MountPoint[] =>
  mounts.filter((mount) => !isFileMount(mount))

const exposesPath = ({ Type, Source }: MountSpec, socket: string): boolean =>
  Type === 'bind' && Source !== undefined && isWithin(socket, Source)

/**
 * Only Binds support options such as `z`, even for volumes. They cannot express a path with a
 * colon.
 */
const usesBindSyntax = ({ type, source = '', target, options }: ChildMount): boolean =>
  (type === 'bind' || options !== undefined) && !`${source}${target}`.includes(':')

const formatBind = ({ source, target, read_only, options = [] }: ChildMount): string => {
  const flags = [...(read_only ? ['ro'] : []), ...options]
  return `${source}:${target}${flags.length > 0 ? `:${flags.join(',')}` : ''}`
}

const fromMountPoint = ({ Type, Name, Source, Destination, RW }: MountPoint): MountSpec => ({
  Type: Type === 'volume' ? 'volume' : 'bind',
  Source: Type === 'volume' && Name ? Name : Source,
  Target: Destination,
  ...(!RW && { ReadOnly: true }),
})

const fromChildMount = ({
  type,
  source,
  target,
  read_only,
  size,
  mode,
}: ChildMount): MountSpec => ({
  Type: type,
  ...(source !== undefined && { Source: source }),
  Target: target,
  ...(read_only && { ReadOnly: true }),
  ...((size ?? mode) !== undefined && {
    TmpfsOptions: {
      ...(size !== undefined && { SizeBytes: size }),
      ...(mode !== undefined && { Mode: mode }),
    },
  }),
})
