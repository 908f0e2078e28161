import { InvalidArgumentError } from 'commander'
import { connectClusterEngines } from '../../../connect/engine/cluster-engines.ts'
import {
  isActive,
  type ListedContainer,
  listContainerStates,
} from '../../../operations/containers/container-states.ts'
import { listProjectContainers } from '../../../operations/containers/project-containers.ts'
import { INGRESS_PROJECT } from '../../../spec/ingress/system-project.ts'
import { option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { alignColumns } from '../../compose/format/format-records.ts'
import { exitCodeOfView } from '../../exit-code.ts'

type LsOptions = { all?: boolean; filter?: RegExp[]; format?: 'table' | 'json'; quiet?: boolean }

const addFilter = (filter: string, patterns: RegExp[] = []): RegExp[] => {
  if (!filter.startsWith('name='))
    throw new InvalidArgumentError('the only filter is name=PATTERN.')
  try {
    return [...patterns, new RegExp(filter.slice('name='.length))]
  } catch {
    throw new InvalidArgumentError('expected a regular expression.')
  }
}

/** `exited(1), running(2)`. */
const countStates = (listed: readonly ListedContainer[]): string =>
  [...new Set(listed.map(({ state }) => state))]
    .sort()
    .map((state) => `${state}(${listed.filter((item) => item.state === state).length})`)
    .join(', ')

export const composeLs = defineComposeCommand<LsOptions>({
  summary: 'list the projects of the cluster',
  description:
    'CONFIG FILES is always N/A: a project belongs to the cluster, not to a path on one machine. The project serfnode-ingress, which the hosts manage, is left out.',
  arguments: [],
  options: [
    option('-a, --all', 'also stopped projects and containers'),
    option('--filter <filter>', 'name=PATTERN, a regular expression (may be repeated)').argParser(
      addFilter,
    ),
    option('--format <format>', 'the format of the output').choices(['table', 'json']),
    option('-q, --quiet', 'print only the names'),
  ],
  examples: [['serfnode compose ls', 'the projects that run on any host']],
  run: async ({ all, filter, format, quiet }, context) => {
    const { out } = context
    const cluster = await connectClusterEngines(context)
    const containers = await listProjectContainers(cluster, {}, context)
    const listed = listContainerStates(containers, cluster.placement, {}, Date.now()).filter(
      (item) => item.project !== INGRESS_PROJECT && (all || isActive(item)),
    )
    const projects = [...new Set(listed.map(({ project }) => project))]
      .filter((name) => filter?.some((pattern) => pattern.test(name)) ?? true)
      .sort()
      .map((Name) => ({
        Name,
        Status: countStates(listed.filter(({ project }) => project === Name)),
        ConfigFiles: 'N/A',
      }))
    if (quiet) for (const { Name } of projects) out.line(Name)
    else if (format === 'json') out.print(JSON.stringify(projects))
    else {
      const rows = [['NAME', 'STATUS', 'CONFIG FILES'], ...projects.map(Object.values)]
      out.write(alignColumns(rows, { minWidth: 20, gap: 3 }))
    }
    return exitCodeOfView(cluster)
  },
})
