import type { MeasuredContainer } from '../../operations/monitor/project-stats.ts'
import { formatSize } from '../../spec/units.ts'

const MEMORY_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB']

const formatMemory = (bytes: number): string => {
  const power = MEMORY_UNITS.findLastIndex((_, index) => index === 0 || bytes >= 1024 ** index)
  return `${Number((bytes / 1024 ** power).toPrecision(4))}${MEMORY_UNITS[power]}`
}

/** The fields of `docker compose stats --format`, and `Host`. */
export const toStatsRecord = (
  {
    containerId,
    container,
    host,
    usage,
  }: Pick<MeasuredContainer, 'containerId' | 'container' | 'host' | 'usage'>,
  { trunc }: { trunc: boolean },
) => ({
  BlockIO: `${formatSize(usage.read)} / ${formatSize(usage.written)}`,
  CPUPerc: `${usage.cpuPercent.toFixed(2)}%`,
  Container: containerId,
  Host: host,
  ID: trunc ? containerId.slice(0, 12) : containerId,
  MemPerc: `${(usage.memoryLimit && (100 * usage.memory) / usage.memoryLimit).toFixed(2)}%`,
  MemUsage: `${formatMemory(usage.memory)} / ${formatMemory(usage.memoryLimit)}`,
  Name: container,
  NetIO: `${formatSize(usage.received)} / ${formatSize(usage.sent)}`,
  PIDs: `${usage.pids}`,
})
