// Decides when a disk is nearly full, and words the warning. Pure.

import type { StatsFs } from 'node:fs'
import { sumBy } from 'es-toolkit'
import type { DiskUsage } from '../../drivers/docker/client.ts'
import { shellQuote } from '../../lib/strings.ts'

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

/**
 * The warnings are part of the host's record, so their figures must not change: `usage` is measured
 * once. `statePath` is where the host has the node's state.
 */
export const listDiskWarnings = (
  disks: readonly DiskSpace[],
  statePath?: string,
  usage?: DiskUsage,
): string[] =>
  disks
    .filter((disk, index) => isDiskLow(disk) && !disks.slice(0, index).some(isSameDisk(disk)))
    .map((disk) => {
      const { name, bytes } = disk
      const problem = bytes.isLow ? 'is nearly full' : 'has few inodes left'
      const advice = usage
        ? describeUsage(usage, bytes.total)
        : 'see what uses it with: docker system df'
      return name === 'engine'
        ? `the disk of its Docker engine ${problem}; ${advice}`
        : `the disk of its node's state volume ${problem}: ${describeStateDisk(disk, statePath)}`
    })

const describeStateDisk = ({ bytes, inodes }: DiskSpace, path: string | undefined): string => {
  const limitOf = (resource: Resource, total: number) =>
    reserveOf(resource, total) * RECOVERY_FACTOR
  const need = bytes.isLow
    ? `${formatBytes(limitOf('bytes', bytes.total))} of its ${formatBytes(bytes.total)} are`
    : `${Math.ceil(limitOf('inodes', inodes.total))} of its ${inodes.total} inodes are`
  const command = ['df', bytes.isLow ? '-h' : '-i', ...(path ? [shellQuote(path)] : [])].join(' ')
  return `on a full disk, the node cannot save its records; delete files until ${need} free; to see the disk, run on that host: ${command}`
}

const formatBytes = (bytes: number): string =>
  bytes < 1e9 ? `${Math.round(bytes / 1e6)} MB` : `${(bytes / 1e9).toFixed(1)} GB`

const describeUsage = ({ volumes, ...usage }: DiskUsage, total: number): string => {
  const [largest] = volumes.toSorted((a, b) => b.size - a.size)
  const note = largest?.size ? ` (${largest.name} ${formatBytes(largest.size)})` : ''
  const parts = [
    { name: 'images', size: usage.images },
    { name: 'volumes', size: sumBy(volumes, ({ size }) => size), note },
    { name: 'build cache', size: usage.buildCache },
    { name: 'containers', size: usage.containers },
  ]
    .sort((a, b) => b.size - a.size)
    .map(({ name, size, note = '' }) => `${name} ${formatBytes(size)}${note}`)
  return `of its ${formatBytes(total)}, Docker had ${parts.join(', ')}, and the rest is logs and other files; see details with: docker system df -v`
}

/** The state is usually in a volume on the engine's disk. */
const isSameDisk =
  (a: DiskSpace) =>
  (b: DiskSpace): boolean =>
    a.bytes.total === b.bytes.total && isDiskLow(b)
