// The CPU and memory of a whole machine over the last hour, and its disk.
import { createUsageHistory } from './usage.ts'

/** Sizes are in bytes. `cpu` is in percent of all cores. */
export type MachineUsage = {
  cores: number
  memory_total: number
  disk?: { free: number; total: number } | undefined
  minutes: readonly { at: number; cpu: number; memory: number }[]
}

/** `cpuMs` is the busy time of all cores since boot. */
export type MachineReading = Omit<MachineUsage, 'minutes'> & { cpuMs: number; memory: number }

/** The kernel counts CPU time in ticks, so a shorter interval is mostly noise. */
const MIN_INTERVAL_MS = 1_000

/** Returns a function that records a reading, and returns the history. `clock` is in Unix ms. */
export const createMachineRecorder = () => {
  const history = createUsageHistory()
  let recordedAt = Number.NEGATIVE_INFINITY
  return ({ cpuMs, memory, ...machine }: MachineReading, clock: number): MachineUsage => {
    if (Math.abs(clock - recordedAt) >= MIN_INTERVAL_MS) {
      history.add([{ id: '', name: '', cpuMs, memory, connections: new Map() }], clock)
      recordedAt = clock
    }
    const minutes = (history.snapshot()[''] ?? []).map((minute) => ({
      at: minute.at,
      cpu: Math.min(100, Math.round((10 * minute.cpu) / (machine.cores || 1)) / 10),
      memory: minute.memory,
    }))
    return { ...machine, minutes }
  }
}
