import { statfs } from 'node:fs/promises'
import { alignedDelayMs, pause, TICK_MS } from '../../lib/time.ts'
import { assessDisk, type DiskName, type DiskSpace, listDiskWarnings } from './disk-space.ts'

type WatchDisksOptions = {
  /** A path on each disk. */
  paths: Readonly<Record<DiskName, string>>
  /** `warnings()` has changed. */
  onChange(): void
  signal: AbortSignal
}

const INTERVAL_MS = 4 * TICK_MS

/** Asks the kernel, so it costs the engine nothing and works while that hangs. */
export const watchDisks = ({ paths, onChange, signal }: WatchDisksOptions) => {
  let disks: readonly DiskSpace[] = []
  let warnings: readonly string[] = []

  const measure = async (name: DiskName): Promise<DiskSpace[]> => {
    const previous = disks.find((disk) => disk.name === name)
    // A file system that does not tell is no reason for a warning.
    const stats = await statfs(paths[name]).catch(() => undefined)
    return stats ? [assessDisk(name, stats, previous)] : []
  }

  const run = async (): Promise<void> => {
    for (; !signal.aborted; await pause(alignedDelayMs(INTERVAL_MS), signal)) {
      disks = (await Promise.all([measure('engine'), measure('state')])).flat()
      const previous = warnings
      warnings = listDiskWarnings(disks)
      if (`${warnings}` !== `${previous}`) onChange()
    }
  }

  return { disks: () => disks, warnings: () => warnings, run }
}
