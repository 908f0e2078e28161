import type {
  ContainerInspect,
  ContainerSummary,
  MountPoint,
} from '../../drivers/docker/container-types.ts'
import { LABEL } from '../labels.ts'
import { normalizeMountPath } from './mount-path.ts'

/** Until then a container that is no child may only be there to save the data. */
const LASTING_MS = 60_000

/** The containers that may write to the same data as a child of `owner`: nodes themselves do not. */
export const findOtherWriters = (
  running: readonly ContainerSummary[],
  owner: string,
  now: number,
): ContainerSummary[] =>
  running.filter(({ Labels, Created }) =>
    Labels[LABEL.child] === undefined
      ? Labels[LABEL.image] === undefined && now - Created * 1000 > LASTING_MS
      : Labels[LABEL.owner] !== owner,
  )

/**
 * Warnings about the data of a child that other containers write to as well: two nodes of one image mount
 * the same volume, and two databases on one volume destroy it.
 */
export const concurrentWriterWarnings = (
  { Mounts, Config }: Pick<ContainerInspect, 'Mounts' | 'Config'>,
  others: readonly ContainerSummary[],
): string[] => {
  const declared = new Set(Object.keys(Config.Volumes ?? {}).map(normalizeMountPath))
  // Of the host's folders only those in the place of a volume are sure to be data.
  const data = Mounts.filter(
    ({ Type, Destination, RW }) =>
      RW &&
      (Type === 'volume' || (Type === 'bind' && declared.has(normalizeMountPath(Destination)))),
  )
  return data
    .flatMap((mount) => {
      const writers = others.filter((one) => one.Mounts.some((its) => its.RW && isSame(its, mount)))
      if (writers.length === 0) return []
      const what = mount.Type === 'volume' ? `volume ${mount.Name}` : mount.Source
      const whom = writers.map(nameOf).sort().join(', ')
      return `shares ${what} at ${mount.Destination} with ${whom}, and both may write to it`
    })
    .sort()
}

const isSame = (a: ContainerSummary['Mounts'][number], b: MountPoint): boolean =>
  a.Type === b.Type && (a.Type === 'volume' ? a.Name === b.Name : a.Source === b.Source)

const nameOf = ({ Id, Names, Labels }: ContainerSummary): string => {
  const name = (Names[0] ?? Id.slice(0, 12)).replace(/^\//, '')
  return Labels[LABEL.node] === undefined ? name : `${name} of node ${Labels[LABEL.node]}`
}
