import { InvalidArgumentError } from 'commander'
import { connectClusterEngines, listServiceViews } from '../../../connect/engine/cluster-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { requireRunningContainer } from '../../../operations/containers/project-containers.ts'
import {
  formatPublishers,
  listPublishers,
  type Publisher,
  proxiedPublishers,
  publisherAddress,
} from '../../../operations/containers/publishers.ts'
import { resolveProject } from '../../../operations/project/find-project.ts'
import { argument, option } from '../../command.ts'
import { defineComposeCommand } from '../../compose/define-command.ts'
import { indexOption } from '../../options/exec.ts'

type PortOptions = { service: string; port: number; index?: number; protocol: string }

const parsePort = (text: string): number => {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text)
  throw new InvalidArgumentError('expected the number of a port.')
}

export const composePort = defineComposeCommand<PortOptions>({
  summary: 'print the published address of a port',
  description:
    'A port is published on every host, so the address is the one on this host. A warning tells if a port is open only on another host.',
  arguments: [
    argument('<service>', 'the service'),
    argument('<port>', 'the port in the container').argParser(parsePort),
  ],
  options: [indexOption(), option('--protocol <protocol>', 'tcp or udp').default('tcp')],
  examples: [['curl $(serfnode compose port web 80)', 'find a port that Docker has chosen']],
  run: async ({ service, port, index, protocol, ...options }, context) => {
    const { name } = await resolveProject(options, context, 'compose')
    const cluster = await connectClusterEngines(context)
    const selection = { project: name, service, index, withOneOffs: true }
    const container = await requireRunningContainer(cluster, selection, context)
    const views = await listServiceViews(cluster)
    const published = listPublishers(container, views).filter(({ URL }) => URL !== '')
    const isWanted = ({ TargetPort, Protocol }: Publisher): boolean =>
      TargetPort === port && Protocol === protocol.toLowerCase()
    const publisher = published.find(isWanted)
    if (!publisher) {
      throw new CommandError(
        'not-found',
        `${container.container} does not publish ${port}/${protocol}`,
        {
          hint: `it publishes: ${formatPublishers(published) || 'nothing'}`,
        },
      )
    }
    if (!container.isLocal && !proxiedPublishers(container, views).some(isWanted))
      warn(context.err, `this port is open only on the host ${container.host}`)
    context.out.line(`${publisherAddress(publisher)}:${publisher.PublishedPort}`)
    return 0
  },
})
