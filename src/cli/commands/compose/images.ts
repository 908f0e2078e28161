import { connectClusterEngines } from '../../../connect/engine/cluster-engines.ts'
import { formatAgo } from '../../../operations/containers/container-states.ts'
import { type ContainerImage, listContainerImages } from '../../../operations/images/list-images.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { formatSize } from '../../../spec/units.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { alignColumns } from '../../compose/format/format-records.ts'
import { exitCodeOfView } from '../../exit-code.ts'

type ImagesOptions = { services: string[]; format?: 'table' | 'json'; quiet?: boolean }

const TITLES = ['CONTAINER', 'REPOSITORY', 'TAG', 'PLATFORM', 'IMAGE ID', 'SIZE', 'CREATED']

const bareId = ({ ID }: ContainerImage): string => ID.replace(/^\w+:/, '')

const toRow = (image: ContainerImage): string[] => [
  image.ContainerName,
  image.Repository || '<none>',
  image.Tag || '<none>',
  image.Platform,
  bareId(image).slice(0, 12),
  formatSize(image.Size),
  image.Created ? formatAgo(Date.now() - Date.parse(image.Created)) : 'N/A',
]

/** HOST is a last column, which a single host does not need. */
const renderImages = (images: readonly ContainerImage[]): string => {
  const showsHost = new Set(images.map(({ Host }) => Host)).size > 1
  const rows = [[...TITLES, 'HOST'], ...images.map((image) => [...toRow(image), image.Host])]
  const cells = rows.map((row) => (showsHost ? row : row.slice(0, -1)))
  return alignColumns(cells, { minWidth: 20, gap: 3 })
}

export const composeImages = defineComposeCommand<ImagesOptions>({
  summary: "list the images of the project's containers on all hosts",
  arguments: [argument('[services...]', 'only these services')],
  options: [
    option('--format <format>', 'the format of the output').choices(['table', 'json']),
    option('-q, --quiet', 'print only the ids'),
  ],
  examples: [['serfnode compose images', 'which image each container was created from']],
  run: async ({ services, format, quiet, ...options }, context) => {
    const { out } = context
    const { name } = await resolveProject(options, context, 'compose images', { services })
    const cluster = await connectClusterEngines(context)
    const images = await listContainerImages(cluster, { project: name, services }, context)
    if (quiet) for (const id of new Set(images.map(bareId))) out.line(id)
    else if (format === 'json') out.print(JSON.stringify(images))
    else out.write(renderImages(images))
    return exitCodeOfView(cluster)
  },
})
