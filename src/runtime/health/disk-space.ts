// Decides when a disk is nearly full, and words the warning. Pure.
import type { StatsFs } from 'node:fs'

/** `engine` holds images, containers and volumes, and `state` the node's own files. */
export type DiskName = 'engine' | 'state'

type Resource = 'bytes' | 'inodes'

/** `total` is 0 on a file system that has no fixed number of inodes. */
export type DiskSpace = { name: DiskName } & Record<
  Resource,
  { free: number; total: number; isLow: boolean }
>

export type FileSystemStats = Pick<StatsFs, 'bsize' | 'blocks' | 'bavail' | 'files' | 'ffree'>

/** The smaller of the two counts: a share alone would warn of a large disk that has plenty left. */
const RESERVES = {
  bytes: { share: 0.1, amount: 2e9 },
  inodes: { share: 0.05, amount: 50_000 },
}
/** A warning ends only well above where it began, so that it does not come and go. */
const RECOVERY_FACTOR = 1.5

export const assessDisk = (
  name: DiskName,
  { bsize, blocks, bavail, files, ffree }: FileSystemStats,
  previous?: DiskSpace,
): DiskSpace => {
  const assess = (resource: Resource, free: number, total: number) => {
    const factor = previous?.[resource].isLow ? RECOVERY_FACTOR : 1
    return { free, total, isLow: free < reserveOf(resource, total) * factor }
  }
  return {
    name,
    bytes: assess('bytes', bavail * bsize, blocks * bsize),
    inodes: assess('inodes', ffree, files),
  }
}

const reserveOf = (resource: Resource, total: number): number =>
  Math.min(RESERVES[resource].share * total, RESERVES[resource].amount)

export const isDiskLow = ({ bytes, inodes }: DiskSpace): boolean => bytes.isLow || inodes.isLow

/** Without figures, because the warnings are part of the host's record. */
export const listDiskWarnings = (disks: readonly DiskSpace[]): string[] =>
  disks
    .filter((disk, index) => isDiskLow(disk) && !disks.slice(0, index).some(isSameDisk(disk)))
    .map(({ name, bytes }) => {
      const problem = bytes.isLow ? 'is nearly full' : 'has few inodes left'
      return name === 'engine'
        ? `the disk of its Docker engine ${problem}; see what uses it with: docker system df`
        : `the disk of its node's state volume ${problem}; free some, or it cannot save its records`
    })

/** The state is usually in a volume on the engine's disk. */
const isSameDisk =
  (a: DiskSpace) =>
  (b: DiskSpace): boolean =>
    a.bytes.total === b.bytes.total && isDiskLow(b)
