import { connectClusterEngines, hasSeveralHosts } from '../../../connect/engine/cluster-engines.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import {
  listProjectContainers,
  type ProjectContainer,
} from '../../../operations/containers/project-containers.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { argument } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { alignColumns } from '../../compose/format/format-records.ts'
import { exitCodeOfView } from '../../exit-code.ts'

/** The cells by title. */
type ProcessRow = Map<string, string>

const listProcessRows = async (
  { docker, containerId, service, number, isOneOff, host }: ProjectContainer,
  showsHost: boolean,
): Promise<ProcessRow[]> => {
  try {
    const { Titles, Processes } = await docker.listProcesses(containerId)
    return Processes.map(
      (cells) =>
        new Map([
          ['SERVICE', service],
          ['#', isOneOff ? '-' : `${number}`],
          ...(showsHost ? [['HOST', host] as const] : []),
          ...Titles.map((title, index) => [title, cells[index] ?? '-'] as const),
        ]),
    )
  } catch (error) {
    // The container has just stopped.
    if (isDockerError(error, 'conflict') || isDockerError(error, 'not-found')) return []
    throw error
  }
}

export const composeTop = defineComposeCommand<{ services: string[] }>({
  summary: 'list the processes of the running containers',
  description: 'The process ids are those of the hosts.',
  arguments: [argument('[services...]', 'default: all')],
  options: [],
  examples: [['serfnode compose top web', 'the processes of all replicas of web']],
  run: async ({ services, ...options }, context) => {
    const { name } = await resolveProject(options, context, 'compose', { services })
    const cluster = await connectClusterEngines(context)
    const selection = { project: name, services, withOneOffs: true }
    const containers = await listProjectContainers(cluster, selection, context)
    const tables = containers
      .filter(({ isUp }) => isUp)
      .map((container) => listProcessRows(container, hasSeveralHosts(cluster)))
    const rows = (await Promise.all(tables)).flat()
    if (rows.length === 0) return exitCodeOfView(cluster)
    // Engines differ in their columns. The command is the longest, so it goes last.
    const titles = [...new Set(rows.flatMap((row) => [...row.keys()]))].sort(
      (a, b) => Number(a === 'CMD') - Number(b === 'CMD'),
    )
    const cells = rows.map((row) => titles.map((title) => row.get(title) ?? '-'))
    context.out.write(alignColumns([titles, ...cells], { minWidth: 4, gap: 2 }))
    return exitCodeOfView(cluster)
  },
})
