import type {
  ContainerInspect,
  ContainerSummary,
  MountPoint,
} from '../../drivers/docker/container-types.ts'
import { normalizeMountPath } from '../../spec/container/mount-path.ts'
import { LABEL } from '../labels.ts'

/** A younger container that is not a child may be just a backup job. */
const MIN_WRITER_AGE_MS = 60_000

/**
 * The containers that could write to the same data as a child of `owner`. Nodes themselves do not.
 */
export const findOtherWriters = (
  running: readonly ContainerSummary[],
  owner: string,
  now: number,
): ContainerSummary[] =>
  running.filter(({ Labels, Created }) =>
    Labels[LABEL.child] === undefined
      ? Labels[LABEL.image] === undefined && now - Created * 1000 > MIN_WRITER_AGE_MS
      : Labels[LABEL.owner] !== owner,
  )

/**
 * Warns about a child's data that other containers can also write to. Two nodes of one image mount
 * the same named volume, and two databases corrupt a volume that they share.
 */
export const concurrentWriterWarnings = (
  { Mounts, Config }: Pick<ContainerInspect, 'Mounts' | 'Config'>,
  others: readonly ContainerSummary[],
): string[] => {
  const declared = new Set(Object.keys(Config.Volumes ?? {}).map(normalizeMountPath))
  // A bind mount is known to hold data only where the image declares a volume.
  const data = Mounts.filter(
    ({ Type, Destination, RW }) =>
      RW &&
      (Type === 'volume' || (Type === 'bind' && declared.has(normalizeMountPath(Destination)))),
  )
  return data
    .flatMap((mount) => {
      const writers = others.filter((container) =>
        container.Mounts.some((other) => other.RW && hasSameSource(other, mount)),
      )
      if (writers.length === 0) return []
      const source = mount.Type === 'volume' ? `volume ${mount.Name}` : mount.Source
      const names = writers.map(describeContainer).sort().join(', ')
      return `shares ${source} at ${mount.Destination} with ${names}, and both may write to it`
    })
    .sort()
}

const hasSameSource = (a: ContainerSummary['Mounts'][number], b: MountPoint): boolean =>
  a.Type === b.Type && (a.Type === 'volume' ? a.Name === b.Name : a.Source === b.Source)

const describeContainer = ({ Id, Names, Labels }: ContainerSummary): string => {
  const name = (Names[0] ?? Id.slice(0, 12)).replace(/^\//, '')
  return Labels[LABEL.node] === undefined ? name : `${name} of node ${Labels[LABEL.node]}`
}
