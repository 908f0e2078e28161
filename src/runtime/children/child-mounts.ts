import type { MountPoint, MountSpec } from '../../drivers/docker/container-types.ts'
import type { ChildMount, ChildSettings } from '../../spec/types.ts'
import { isAnonymousVolume } from '../labels.ts'
import type { ParentNode } from '../observed-container.ts'
import { normalizeMountPath } from '../volumes/mount-path.ts'
import { isWithin, shareableMounts, socketSources } from '../volumes/shareable-mounts.ts'
import { isExternalContainer } from './observe-children.ts'

export type ChildMounts = {
  mounts: MountSpec[]
  binds: string[]
  /** Anonymous volumes of the node and of siblings among them. */
  borrowed: string[]
  warnings: string[]
}

/**
 * What is mounted in a child: the node's own mounts that may be shared, those of the siblings and
 * containers in `volumes_from`, and its own; at the same place the later one wins.
 */
export const childMounts = (
  child: Pick<ChildSettings, 'volumes' | 'volumes_from' | 'tmpfs'>,
  own: ParentNode,
  siblings: ReadonlyMap<string, readonly MountPoint[]>,
): ChildMounts => {
  const given = [
    { from: '', mounts: shareableMounts(own.inspect.Mounts, own) },
    ...child.volumes_from.map((from) => ({ from, mounts: siblings.get(from) ?? [] })),
  ]
  const byPlace = new Map<string, { spec: MountSpec; from?: string; asked?: ChildMount }>()
  for (const { from, mounts } of given) {
    for (const mount of mounts.filter(({ Type }) => Type === 'bind' || Type === 'volume')) {
      byPlace.set(normalizeMountPath(mount.Destination), { spec: specOf(mount), from })
    }
  }
  for (const asked of child.volumes)
    byPlace.set(normalizeMountPath(asked.target), { spec: askedSpec(asked), asked })
  for (const place of Object.keys(child.tmpfs)) byPlace.delete(normalizeMountPath(place))

  // A sibling may have them from a container that is not ours.
  const foreign = new Set(
    [...siblings].flatMap(([from, mounts]) =>
      isExternalContainer(from) ? mounts.map(({ Name }) => Name) : [],
    ),
  )

  // The engine lists mounts in any order, and the order must not make another spec.
  const all = [...byPlace.values()].sort((a, b) => (a.spec.Target < b.spec.Target ? -1 : 1))
  const sockets = socketSources(own.inspect.Mounts, own)
  return {
    // The engine makes the missing source of a Bind, as for `docker run -v`, but not of a Mount.
    binds: all.flatMap(({ asked }) => (asked && isPlainBind(asked) ? [bindOf(asked)] : [])),
    mounts: all.flatMap(({ spec, asked }) => (asked && isPlainBind(asked) ? [] : [spec])),
    // What a container that is not ours has is not ours to remove.
    borrowed: all
      .filter(({ from, spec: { Type } }) => from !== undefined && Type === 'volume')
      .flatMap(({ spec: { Source } }) => (Source && isAnonymousVolume(Source) ? [Source] : []))
      .filter((volume) => !foreign.has(volume)),
    warnings: all
      .filter(({ spec }) => sockets.some((socket) => holds(spec, socket)))
      .map(
        ({ spec }) =>
          `the mount at ${spec.Target} gives it the Docker socket, and so root on this host`,
      ),
  }
}

const holds = ({ Type, Source }: MountSpec, socket: string): boolean =>
  Type === 'bind' && Source !== undefined && isWithin(socket, Source)

/** Options such as `z` are known to Binds alone, of volumes as well. */
const isPlainBind = ({ type, source = '', target, options }: ChildMount): boolean =>
  (type === 'bind' || options !== undefined) && !`${source}${target}`.includes(':')

const bindOf = ({ source, target, read_only, options = [] }: ChildMount): string => {
  const all = [...(read_only ? ['ro'] : []), ...options]
  return `${source}:${target}${all.length > 0 ? `:${all.join(',')}` : ''}`
}

const specOf = ({ Type, Name, Source, Destination, RW }: MountPoint): MountSpec => ({
  Type: Type === 'volume' ? 'volume' : 'bind',
  Source: Type === 'volume' && Name ? Name : Source,
  Target: Destination,
  ...(!RW && { ReadOnly: true }),
})

const askedSpec = ({ type, source, target, read_only, size, mode }: ChildMount): MountSpec => ({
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
