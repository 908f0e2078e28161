// Decides from the kernel's figures whether a host is overloaded, and words the reason. Pure.

/** A figure that the kernel does not have is absent. Percentages are from 0 to 100. */
export type LoadFigures = {
  /** The part of the last 10 s in which some task waited for a CPU. */
  cpuPressure?: number | undefined
  /** The part of the last 10 s in which all tasks waited for memory, or for a disk. */
  memoryPressure?: number | undefined
  diskPressure?: number | undefined
  /** Of the last minute. */
  loadAverage?: number | undefined
  cpus: number
  memoryAvailablePercent?: number | undefined
}

/** The part of each threshold from which a host is strained: not overloaded, but perhaps about to be. */
export const STRAIN = 0.5

const CPU_PRESSURE = 80
const LOAD_PER_CPU = 4
const MEMORY_PRESSURE = 20
const DISK_PRESSURE = 70
/** With less than this idle or available, a resource is used up. */
const SPARE_PERCENT = 10

/**
 * Holds only if `areCpusBusy` too: a container at its own `cpus` limit causes pressure on an idle
 * host, and the load average also counts tasks that wait for a dead mount.
 */
export const findCpuQueue = (
  { cpuPressure = 0, loadAverage = 0, cpus }: LoadFigures,
  part: number,
) => {
  if (cpuPressure >= part * CPU_PRESSURE) return `CPU pressure ${Math.round(cpuPressure)} %`
  if (loadAverage < part * LOAD_PER_CPU * cpus) return undefined
  return `load average ${Math.round(loadAverage)} on ${cpus} CPU${cpus === 1 ? '' : 's'}`
}

/** Clock ticks since the boot. */
export type CpuTimes = { idle: number; total: number }

export const areCpusBusy = (before: CpuTimes, after: CpuTimes): boolean =>
  (after.idle - before.idle) * 100 < (after.total - before.total) * SPARE_PERCENT

/** A container at its own memory limit causes pressure on a host that has plenty. */
export const findMemoryShortage = (
  { memoryPressure = 0, memoryAvailablePercent = 100 }: LoadFigures,
  part: number,
) =>
  memoryPressure >= part * MEMORY_PRESSURE && memoryAvailablePercent < SPARE_PERCENT
    ? `memory pressure ${Math.round(memoryPressure)} %`
    : undefined

export const findDiskQueue = ({ diskPressure = 0 }: LoadFigures, part: number) =>
  diskPressure >= part * DISK_PRESSURE ? `disk pressure ${Math.round(diskPressure)} %` : undefined

export type WaitFigures = Omit<LoadFigures, 'cpus' | 'memoryAvailablePercent'>

/** Whether these would overload the smallest host. If not, the other figures need not be read. */
export const mayBeOverloaded = (waits: WaitFigures, part: number): boolean =>
  [findCpuQueue, findMemoryShortage, findDiskQueue].some((find) =>
    find({ ...waits, cpus: 1, memoryAvailablePercent: 0 }, part),
  )
