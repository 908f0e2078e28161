import {
  connectClusterEngines,
  type HostEngine,
  hasSeveralHosts,
  readEachEngine,
} from '../../../connect/engine/cluster-engines.ts'
import {
  listEngineContainers,
  PROJECT_LABEL,
} from '../../../operations/containers/project-containers.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { formatOption, formatRecords } from '../../compose/format/format-records.ts'
import { formatLabels } from '../../compose/ps-record.ts'
import { exitCodeOfView } from '../../exit-code.ts'

type VolumesOptions = { services: string[]; format?: string; quiet?: boolean }

const listVolumeRecords = async (engine: HostEngine, project: string, services: string[]) => {
  const volumes = await engine.docker.listVolumes({ labels: [`${PROJECT_LABEL}=${project}`] })
  const users =
    services.length > 0 ? await listEngineContainers(engine, { project, services }) : undefined
  const mounted = users?.flatMap(({ summary }) => summary.Mounts.map(({ Name }) => Name))
  return volumes
    .filter(({ Name }) => !mounted || mounted.includes(Name))
    .map(({ Driver, Labels, Mountpoint, Name }) => ({
      Driver,
      Host: engine.host,
      Labels: formatLabels(Labels),
      Mountpoint,
      Name,
    }))
}

export const composeVolumes = defineComposeCommand<VolumesOptions>({
  summary: 'list the volumes of the project',
  description: 'A volume that exists on several hosts is listed once for each.',
  arguments: [argument('[services...]', 'only the volumes that their containers use')],
  options: [formatOption(), option('-q, --quiet', 'print only the names')],
  examples: [['serfnode compose volumes db', 'where the data of db is']],
  run: async ({ services, format, quiet, ...options }, context) => {
    const { out } = context
    const { name } = await resolveProject(options, context, 'compose', { services })
    const cluster = await connectClusterEngines(context)
    const list = (engine: HostEngine) => listVolumeRecords(engine, name, services)
    const records = (await readEachEngine(cluster.engines, list, context)).sort((a, b) =>
      a.Name.localeCompare(b.Name),
    )
    const columns = ['Driver', 'Name', ...(hasSeveralHosts(cluster) ? ['Host'] : [])]
    if (quiet) for (const volume of new Set(records.map(({ Name }) => Name))) out.line(volume)
    else out.write(formatRecords(records, format, { columns, titles: { Name: 'VOLUME NAME' } }))
    return exitCodeOfView(cluster)
  },
})
