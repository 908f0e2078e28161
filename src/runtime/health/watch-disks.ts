import { statfs } from 'node:fs/promises'
import type { DiskUsage, Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, monotonicNow, pause, TICK_MS } from '../../lib/time.ts'
import {
  assessDisk,
  type DiskName,
  type DiskSpace,
  type FileSystemStats,
  isDiskLow,
  listDiskWarnings,
} from './disk-space.ts'

type WatchDisksOptions = {
  /** A path on each disk. */
  paths: Readonly<Record<DiskName, string>>
  /** Where the host has `paths.state`, if that is a mount. */
  statePathOnHost?: string | undefined
  docker: Pick<Docker, 'diskUsage' | 'pruneBuildCache'>
  mayPrune(): boolean
  /** `warnings()` has changed. */
  onChange(): void
  log: Logger
  signal: AbortSignal
  readStats?(path: string): Promise<FileSystemStats>
  now?(): number
  usageWaitMs?: number
}

const INTERVAL_MS = 4 * TICK_MS
const PRUNE_INTERVAL_MS = 3_600_000
/** An empty cache would slow down every build. */
const OLD_BUILD_CACHE = { unusedForMs: 24 * 3_600_000, keepBytes: 500e6 }
/** An alert is sent once, so the warning waits this long for its figures. */
const USAGE_WAIT_MS = 20_000

/** Asks the kernel, so a healthy disk costs the engine nothing, and it works while that hangs. */
export const watchDisks = (options: WatchDisksOptions) => {
  const { paths, docker, mayPrune, onChange, log, signal } = options
  const { readStats = statfs, now = monotonicNow, usageWaitMs = USAGE_WAIT_MS } = options
  let disks: readonly DiskSpace[] = []
  let warnings: readonly string[] = []
  /** Exists while the engine's disk is low. */
  let shortage: { usage?: DiskUsage | undefined } | undefined
  let pruneAt = 0

  const measure = async (name: DiskName): Promise<DiskSpace[]> => {
    const previous = disks.find((disk) => disk.name === name)
    // A file system that does not tell is no reason for a warning.
    const stats = await readStats(paths[name]).catch(() => undefined)
    return stats ? [assessDisk(name, stats, previous)] : []
  }
  const measureAll = async (): Promise<void> => {
    disks = (await Promise.all([measure('engine'), measure('state')])).flat()
    if (!isEngineDiskLow()) shortage = undefined
  }
  const isEngineDiskLow = () => disks.some((disk) => disk.name === 'engine' && isDiskLow(disk))

  const logFailure = (error: unknown): undefined =>
    void log.warn({ error: describeError(error) }, 'could not examine or prune a nearly full disk')

  const pruneIfDue = async (): Promise<void> => {
    if (now() < pruneAt || !mayPrune()) return
    pruneAt = now() + PRUNE_INTERVAL_MS
    const bytes = await docker.pruneBuildCache(OLD_BUILD_CACHE).catch(logFailure)
    if (bytes) log.info({ bytes }, 'removed old build cache, because the disk is nearly full')
  }

  const beginShortage = async (): Promise<void> => {
    const begun: NonNullable<typeof shortage> = {}
    shortage = begun
    const examined = new AbortController()
    void pruneIfDue().then(async () => {
      begun.usage = await docker.diskUsage().catch(logFailure)
      examined.abort()
    })
    await pause(usageWaitMs, AbortSignal.any([signal, examined.signal]))
    await measureAll()
  }

  const check = async (): Promise<void> => {
    await measureAll()
    if (shortage) void pruneIfDue()
    else if (isEngineDiskLow()) await beginShortage()
    const previous = warnings
    warnings = listDiskWarnings(disks, options.statePathOnHost, shortage?.usage)
    if (`${warnings}` !== `${previous}`) onChange()
  }

  const run = async (): Promise<void> => {
    for (; !signal.aborted; await pause(alignedDelayMs(INTERVAL_MS), signal)) await check()
  }

  return { disks: () => disks, warnings: () => warnings, check, run }
}
