import { join } from 'node:path'
import { InvalidArgumentError } from 'commander'
import {
  connectClusterEngines,
  hasSeveralHosts,
  listServiceViews,
} from '../../../connect/engine/cluster-engines.ts'
import { getConfigFolders } from '../../../drivers/docker/endpoint/resolve.ts'
import { readPsFormat } from '../../../drivers/docker/ps-format.ts'
import {
  CONTAINER_STATES,
  isActive,
  listContainerStates,
} from '../../../operations/containers/container-states.ts'
import { listProjectContainers } from '../../../operations/containers/project-containers.ts'
import { listPublishers } from '../../../operations/containers/publishers.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { formatOption, formatRecords } from '../../compose/format/format-records.ts'
import { toPsRecord } from '../../compose/ps-record.ts'
import { exitCodeOfView } from '../../exit-code.ts'

type PsOptions = {
  service: string[]
  all?: boolean
  filter?: string[]
  format?: string
  orphans?: boolean
  quiet?: boolean
  services?: boolean
  status?: string[]
  trunc: boolean
}

const COLUMNS = ['Name', 'Image', 'Command', 'Service', 'RunningFor', 'Status', 'Ports']
const TITLES = { ID: 'CONTAINER ID', RunningFor: 'CREATED' }

const addState = (state: string, states: string[] = []): string[] => {
  if (CONTAINER_STATES.some((known) => known === state)) return [...states, state]
  throw new InvalidArgumentError(`expected one of ${CONTAINER_STATES.join(', ')}.`)
}

const addFilter = (filter: string, states?: string[]): string[] => {
  if (filter.startsWith('status=')) return addState(filter.slice('status='.length), states)
  throw new InvalidArgumentError('the only filter is status=STATE.')
}

export const composePs = defineComposeCommand<PsOptions>({
  summary: 'list the containers of the project',
  description:
    'With several hosts, the table has the column HOST. A replica whose host is unreachable has the state `unknown`. With --all, replicas that have no container are listed too, without an id.',
  arguments: [argument('[service...]', 'default: all')],
  options: [
    option('-a, --all', 'also stopped and one-off containers'),
    option(
      '--status <state>',
      `only in this state: ${CONTAINER_STATES.join(', ')} (may be repeated)`,
    ).argParser(addState),
    option('--filter <filter>', 'status=STATE is the same as --status').argParser(addFilter),
    option('--orphans', 'also services that are not in the file, which is the default'),
    option('--no-orphans', 'only services that are in the file'),
    option('-q, --quiet', 'print only the ids'),
    option('--services', 'print only the names of the services'),
    formatOption(),
    option('--no-trunc', 'do not shorten ids, commands and mounts'),
  ],
  examples: [
    ['serfnode compose ps -a', 'all containers, on all hosts'],
    ["serfnode compose ps --format '{{.Name}} {{.Health}} {{.Host}}'", 'fields for a script'],
  ],
  run: async (options, context) => {
    const { service: named, all, filter = [], status = [], trunc } = options
    const { out } = context
    const { name, project } = await resolveProject(options, context, 'compose', { services: named })
    const onlyDeclared = named.length === 0 && options.orphans === false
    const services = onlyDeclared ? Object.keys(project?.services ?? {}) : named
    const selection = { project: name, services, withOneOffs: true }
    const cluster = await connectClusterEngines(context)
    const [containers, views] = await Promise.all([
      listProjectContainers(cluster, selection, context),
      options.quiet || options.services ? [] : listServiceViews(cluster),
    ])
    const nowMs = Date.now()
    const states = [...status, ...filter]
    const listed = listContainerStates(containers, cluster.placement, selection, nowMs).filter(
      (item) => (states.length > 0 ? states.includes(item.state) : all || isActive(item)),
    )
    if (options.quiet) {
      for (const { container } of listed) if (container) out.line(container.containerId)
    } else if (options.services) {
      for (const service of new Set(listed.map((item) => item.service))) out.line(service)
    } else {
      const records = listed.map((item) =>
        toPsRecord(item, item.container ? listPublishers(item.container, views) : [], {
          trunc,
          nowMs,
        }),
      )
      const columns = hasSeveralHosts(cluster) ? [...COLUMNS, 'Host'] : COLUMNS
      const config = join(getConfigFolders(context.env).config, 'config.json')
      const format = options.format ?? (await readPsFormat(config))
      out.write(formatRecords(records, format, { columns, titles: TITLES }))
    }
    return exitCodeOfView(cluster)
  },
})
