import { sumBy } from 'es-toolkit'
import * as v from 'valibot'
import type { EngineConnection } from '../transport/connection.ts'
import { engineObject, parseResponse } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'
import {
  type MeasuredUsage,
  MeasurementSchema,
  MemoryStatsSchema,
  memoryWithoutCache,
  toMeasuredUsage,
} from './measured-usage.ts'

export type StatsApi = {
  /**
   * CPU time since the container started, and memory in bytes as `docker stats` counts it.
   * `sentPackets` is absent if the engine has counted none, as for a shared network.
   */
  stats(id: string): Promise<{ cpuMs: number; memory: number; sentPackets?: number }>
  /** Takes a second or two, since the engine compares two samples. */
  measure(id: string, signal: AbortSignal): Promise<MeasuredUsage>
}

const StatsSchema = engineObject({
  cpu_stats: engineObject({ cpu_usage: engineObject({ total_usage: v.number() }) }),
  memory_stats: MemoryStatsSchema,
  networks: v.nullish(v.record(v.string(), v.object({ tx_packets: v.nullish(v.number(), 0) })), {}),
})

export const createStatsApi = ({ json }: EngineConnection): StatsApi => ({
  async stats(id) {
    const operation = `read the resource usage of container ${id}`
    const query = { stream: false, 'one-shot': true }
    const response = await json({ operation, path: apiPath('containers', id, 'stats'), query })
    const { cpu_stats, memory_stats, networks } = parseResponse(operation, StatsSchema, response)
    const sentPackets = sumBy(Object.values(networks), (each) => each.tx_packets)
    return {
      cpuMs: cpu_stats.cpu_usage.total_usage / 1e6,
      memory: memoryWithoutCache(memory_stats),
      ...(sentPackets > 0 && { sentPackets }),
    }
  },
  async measure(id, signal) {
    const operation = `measure the resource usage of container ${id}`
    const path = apiPath('containers', id, 'stats')
    const response = await json({ operation, path, query: { stream: false }, signal })
    // The answer is empty if the container is removed meanwhile.
    return toMeasuredUsage(parseResponse(operation, MeasurementSchema, response ?? {}))
  },
})
