import * as v from 'valibot'
import type { EngineConnection } from '../transport/connection.ts'
import { engineObject, parseResponse } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

export type StatsApi = {
  /** CPU time since the container started, and memory in bytes as `docker stats` counts it. */
  stats(id: string): Promise<{ cpuMs: number; memory: number }>
}

const StatsSchema = engineObject({
  cpu_stats: engineObject({ cpu_usage: engineObject({ total_usage: v.number() }) }),
  memory_stats: v.nullish(
    v.object({
      usage: v.nullish(v.number(), 0),
      // The page cache: the first field is from cgroup v1, the second from v2.
      stats: v.nullish(
        v.object({
          total_inactive_file: v.nullish(v.number()),
          inactive_file: v.nullish(v.number()),
        }),
      ),
    }),
    {},
  ),
})

export const createStatsApi = ({ json }: EngineConnection): StatsApi => ({
  async stats(id) {
    const operation = `read the resource usage of container ${id}`
    const query = { stream: false, 'one-shot': true }
    const response = await json({ operation, path: apiPath('containers', id, 'stats'), query })
    const {
      cpu_stats,
      memory_stats: { usage, stats },
    } = parseResponse(operation, StatsSchema, response)
    const cache = stats?.total_inactive_file ?? stats?.inactive_file ?? 0
    return { cpuMs: cpu_stats.cpu_usage.total_usage / 1e6, memory: Math.max(0, usage - cache) }
  },
})
