// Reads the host's load from /proc, which a container shares with its host under any cgroup version.

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { sum } from 'es-toolkit'
import {
  areCpusBusy,
  type CpuTimes,
  findCpuQueue,
  findDiskQueue,
  findMemoryShortage,
  type LoadFigures,
  mayBeOverloaded,
  STRAIN,
  type WaitFigures,
} from './overload.ts'

/** Returns a file of /proc, or '' if the kernel has none. */
type ReadProc = (path: string) => string

const CPU_SAMPLE_MS = 250

/** Undefined, or a short reason such as `CPU pressure 93 %`. Never rejects, and needs no engine. */
export const measureOverload = (): Promise<string | undefined> =>
  measureOverloadWith(readProc, () => sleep(CPU_SAMPLE_MS))

/** The kernel's averages lag, and reach these lower thresholds within 7 s of a sudden load. */
export const measureStrain = (): Promise<string | undefined> =>
  measureOverloadWith(readProc, () => sleep(CPU_SAMPLE_MS), STRAIN)

/** Both of the above, from one sample. */
export const measureLoad = () => measureLoadWith(readProc, () => sleep(CPU_SAMPLE_MS))

/** `wait` separates two samples of the CPUs, which are taken only if tasks queue for them. */
export const measureOverloadWith = async (
  read: ReadProc,
  wait: () => Promise<unknown>,
  partOfThresholds = 1,
): Promise<string | undefined> =>
  findOverload(await sampleLoad(read, wait, partOfThresholds), partOfThresholds)

export const measureLoadWith = async (read: ReadProc, wait: () => Promise<unknown>) => {
  const sample = await sampleLoad(read, wait, STRAIN)
  return {
    isStrained: findOverload(sample, STRAIN) !== undefined,
    overload: findOverload(sample, 1),
  }
}

type LoadSample = { figures: LoadFigures; isCpuBusy: boolean }

/** Reads what is needed for this part of the thresholds, or a larger one. Undefined if all is calm. */
const sampleLoad = async (
  read: ReadProc,
  wait: () => Promise<unknown>,
  part: number,
): Promise<LoadSample | undefined> => {
  const waits = readWaits(read)
  if (!mayBeOverloaded(waits, part)) return undefined
  const cpus = listAllowedCpus(read)
  const figures = { ...waits, cpus: cpus.size, memoryAvailablePercent: readAvailablePercent(read) }
  // An outright shortage of memory is the reason in any case, and need not wait.
  if (cpus.size === 0 || findMemoryShortage(figures, 1) || !findCpuQueue(figures, part))
    return { figures, isCpuBusy: false }
  const before = readCpuTimes(read, cpus)
  await wait()
  return { figures, isCpuBusy: areCpusBusy(before, readCpuTimes(read, cpus)) }
}

const findOverload = (sample: LoadSample | undefined, part: number): string | undefined =>
  sample &&
  (findMemoryShortage(sample.figures, part) ??
    (sample.isCpuBusy ? findCpuQueue(sample.figures, part) : undefined) ??
    findDiskQueue(sample.figures, part))

/** Synchronous, because these files are in memory, and the thread pool may be waiting for a disk. */
const readProc: ReadProc = (path) => {
  try {
    return readFileSync(`/proc/${path}`, 'utf8')
  } catch {
    // Pressure needs Linux 4.20, and some distributions switch it off.
    return ''
  }
}

const findNumber = (text: string, pattern: RegExp): number | undefined => {
  const found = pattern.exec(text)?.[1]
  return found === undefined ? undefined : Number(found)
}

const readWaits = (read: ReadProc): WaitFigures => ({
  cpuPressure: findNumber(read('pressure/cpu'), /^some avg10=([\d.]+)/m),
  memoryPressure: findNumber(read('pressure/memory'), /^full avg10=([\d.]+)/m),
  diskPressure: findNumber(read('pressure/io'), /^full avg10=([\d.]+)/m),
  loadAverage: findNumber(read('loadavg'), /^([\d.]+)/),
})

const readAvailablePercent = (read: ReadProc): number | undefined => {
  const memory = read('meminfo')
  const total = findNumber(memory, /^MemTotal:\s+(\d+)/m)
  const available = findNumber(memory, /^MemAvailable:\s+(\d+)/m)
  return total && available !== undefined ? (100 * available) / total : undefined
}

/** The online CPUs of our cpuset, by their names in /proc/stat. A host may be a container itself. */
const listAllowedCpus = (read: ReadProc): ReadonlySet<string> => {
  const list = /^Cpus_allowed_list:\s+(\S+)/m.exec(read('self/status'))?.[1] ?? ''
  const ranges = list.split(',').map((range) => range.split('-').map(Number))
  const online = read('stat').match(/^cpu\d+/gm) ?? []
  const allowed = online.filter((name) => {
    const index = Number(name.slice('cpu'.length))
    return ranges.some(([first = 0, last = first]) => index >= first && index <= last)
  })
  return new Set(list && allowed.length > 0 ? allowed : online)
}

/** Time that the hypervisor has taken away counts as busy. */
const readCpuTimes = (read: ReadProc, cpus: ReadonlySet<string>): CpuTimes => {
  const times = { idle: 0, total: 0 }
  for (const line of read('stat').split('\n')) {
    const [name = '', ...fields] = line.split(/\s+/)
    if (!cpus.has(name)) continue
    // user nice system idle iowait irq softirq steal
    const ticks = fields.slice(0, 8).map(Number)
    times.idle += (ticks[3] ?? 0) + (ticks[4] ?? 0)
    times.total += sum(ticks)
  }
  return times
}
