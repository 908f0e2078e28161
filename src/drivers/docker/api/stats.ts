import type { EngineConnection } from '../transport/connection.ts'
import { shaped } from '../transport/parse-response.ts'
import { apiPath } from '../transport/path.ts'

export type StatsApi = {
  /** Processor time since the container's start, and bytes of memory as `docker stats` counts them. */
  stats(id: string): Promise<{ cpuMs: number; memory: number }>
}

type Answer = {
  cpu_stats: { cpu_usage: { total_usage: number } }
  memory_stats?: { usage?: number; stats?: Record<string, number> | null }
}

export const createStatsApi = ({ json }: EngineConnection): StatsApi => ({
  async stats(id) {
    const deed = `read what container ${id} uses`
    const query = { stream: false, 'one-shot': true }
    const answer = await json({ deed, path: apiPath('containers', id, 'stats'), query })
    const { cpu_stats, memory_stats: { usage = 0, stats } = {} } = shaped<Answer>(deed, answer, {
      'cpu_stats.cpu_usage.total_usage': 'number',
    })
    // The first is of cgroups 1.
    const cache = stats?.['total_inactive_file'] ?? stats?.['inactive_file'] ?? 0
    return { cpuMs: cpu_stats.cpu_usage.total_usage / 1e6, memory: Math.max(0, usage - cache) }
  },
})
