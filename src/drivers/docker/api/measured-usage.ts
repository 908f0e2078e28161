// The figures of `docker stats`, from the engine's answer. A container that stops lacks most of them.

import { sum } from 'es-toolkit'
import * as v from 'valibot'

export const NO_USAGE = {
  cpuPercent: 0,
  memory: 0,
  memoryLimit: 0,
  received: 0,
  sent: 0,
  read: 0,
  written: 0,
  pids: 0,
}

/** Sizes are in bytes, and 100 percent is one core. */
export type MeasuredUsage = typeof NO_USAGE

const CountSchema = v.nullish(v.number(), 0)

const CpuSchema = v.nullish(
  v.object({
    cpu_usage: v.nullish(v.object({ total_usage: CountSchema }), {}),
    system_cpu_usage: CountSchema,
    online_cpus: CountSchema,
  }),
  {},
)

export const MemoryStatsSchema = v.nullish(
  v.object({
    usage: CountSchema,
    limit: CountSchema,
    // The page cache: the first field is from cgroup v1, the second from v2.
    stats: v.nullish(
      v.object({
        total_inactive_file: v.nullish(v.number()),
        inactive_file: v.nullish(v.number()),
      }),
    ),
  }),
  {},
)

const TransfersSchema = v.nullish(v.array(v.object({ op: v.string(), value: CountSchema })), [])

export const MeasurementSchema = v.object({
  cpu_stats: CpuSchema,
  precpu_stats: CpuSchema,
  memory_stats: MemoryStatsSchema,
  networks: v.nullish(
    v.record(v.string(), v.object({ rx_bytes: CountSchema, tx_bytes: CountSchema })),
    {},
  ),
  blkio_stats: v.nullish(v.object({ io_service_bytes_recursive: TransfersSchema }), {}),
  pids_stats: v.nullish(v.object({ current: CountSchema }), {}),
})

export const memoryWithoutCache = ({
  usage,
  stats,
}: v.InferOutput<typeof MemoryStatsSchema>): number =>
  Math.max(0, usage - (stats?.total_inactive_file ?? stats?.inactive_file ?? 0))

export const toMeasuredUsage = (stats: v.InferOutput<typeof MeasurementSchema>): MeasuredUsage => {
  const { cpu_stats: cpu, precpu_stats: earlier } = stats
  const used = cpu.cpu_usage.total_usage - earlier.cpu_usage.total_usage
  const elapsed = cpu.system_cpu_usage - earlier.system_cpu_usage
  const networks = Object.values(stats.networks)
  const transfers = stats.blkio_stats.io_service_bytes_recursive
  const transferred = (direction: string): number =>
    sum(transfers.map(({ op, value }) => (op.toLowerCase() === direction ? value : 0)))
  return {
    cpuPercent: used > 0 && elapsed > 0 ? (used / elapsed) * cpu.online_cpus * 100 : 0,
    memory: memoryWithoutCache(stats.memory_stats),
    memoryLimit: stats.memory_stats.limit,
    received: sum(networks.map(({ rx_bytes }) => rx_bytes)),
    sent: sum(networks.map(({ tx_bytes }) => tx_bytes)),
    read: transferred('read'),
    written: transferred('write'),
    pids: stats.pids_stats.current,
  }
}
