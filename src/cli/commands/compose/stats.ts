import { connectClusterEngines, readEachEngine } from '../../../connect/engine/cluster-engines.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { compareContainers } from '../../../operations/containers/project-containers.ts'
import {
  followProjectStats,
  type MeasuredContainer,
  measureEngine,
  type StatsFrame,
} from '../../../operations/monitor/project-stats.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { formatSize } from '../../../spec/units.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { formatOption, formatRecords } from '../../compose/format/format-records.ts'
import { exitCodeOfView } from '../../exit-code.ts'
import { withFullScreen } from '../../output/full-screen.ts'

type StatsOptions = {
  service?: string
  all?: boolean
  format?: string
  stream: boolean
  trunc: boolean
}

const TITLES = {
  ID: 'CONTAINER ID',
  Name: 'NAME',
  CPUPerc: 'CPU %',
  MemUsage: 'MEM USAGE / LIMIT',
  MemPerc: 'MEM %',
  NetIO: 'NET I/O',
  BlockIO: 'BLOCK I/O',
  PIDs: 'PIDS',
}

const MEMORY_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB']

const render = (
  { containers, hostCount }: Omit<StatsFrame, 'missing'>,
  options: StatsOptions,
): string => {
  const records = containers.toSorted(compareContainers).map((each) => toStatsRecord(each, options))
  const columns = [...Object.keys(TITLES), ...(hostCount > 1 ? ['Host'] : [])]
  return formatRecords(records, options.format, { columns, titles: TITLES })
}

/** On a terminal the next frame overwrites a warning. */
const describeMissing = ({ missing }: StatsFrame): string =>
  missing.length > 0 ? `${printable(`no answer from ${missing.join(', ')}`)}\n` : ''

export const composeStats = defineComposeCommand<StatsOptions>({
  summary: "show the resource usage of the project's containers on all hosts",
  arguments: [argument('[service]', 'default: all')],
  options: [
    option('-a, --all', 'also stopped containers'),
    formatOption(),
    option('--no-stream', 'print the figures once'),
    option('--no-trunc', 'do not shorten ids'),
  ],
  examples: [
    ['serfnode compose stats', 'a table that is renewed each second'],
    ['serfnode compose stats --no-stream --format json web', 'the replicas of web, for a script'],
  ],
  run: async (options, context) => {
    const { out, signal } = context
    const services = options.service === undefined ? [] : [options.service]
    const { name } = await resolveProject(options, context, 'compose stats', { services })
    const selection = { project: name, services, withOneOffs: true, all: options.all === true }
    const cluster = await connectClusterEngines(context)
    const { engines, placement } = cluster
    if (!options.stream) {
      const containers = await readEachEngine(
        engines,
        (engine) => measureEngine(engine, selection, signal),
        context,
      )
      out.write(render({ containers, hostCount: placement?.hosts.length ?? 1 }, options))
      return exitCodeOfView(cluster)
    }
    const follow = (show: (frame: StatsFrame) => void, until: AbortSignal) =>
      followProjectStats(engines, selection, show, { ...context, signal: until })
    if (out.isTty)
      await withFullScreen(context, (draw, quit) =>
        follow((frame) => draw(describeMissing(frame) + render(frame, options)), quit),
      )
    else await follow((frame) => out.write(render(frame, options)), signal)
    return 130
  },
})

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
