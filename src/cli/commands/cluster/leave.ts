import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeKeptData } from '../../../operations/hosts/leave/kept-data.ts'
import { type Departure, leaveCluster } from '../../../operations/hosts/leave/leave-cluster.ts'
import { leaveNamedHost } from '../../../operations/hosts/leave/leave-named-host.ts'
import { type Consent, requireConsent } from '../../../operations/streams/confirm.ts'
import { argument, type CommandContext, defineCommand, option } from '../../command.ts'

export const leave = defineCommand<{ name?: string; yes?: boolean }>({
  summary: 'uninstall Serfnode from a host, and keep its data',
  description:
    'Moves its services to the other hosts, with their volumes. Then removes its node, containers, networks and rules, and lists the data that stays. It asks first if a service has to stop, and on the last host. If the node of the host is stopped, the command starts it. If the node is gone or does not start, the replicas are removed without a handover. See docs/operate/uninstalling.md.',
  arguments: [argument('[name]', "the host, reached over ssh; default: this engine's")],
  options: [option('-y, --yes', 'do not ask for confirmation')],
  examples: [
    ['serfnode leave h2', 'from a laptop, or from another host'],
    ['serfnode leave', 'on the host itself'],
  ],
  runsIn: 'anywhere',
  run: async ({ name, yes }, context) => {
    if (context.inNode)
      throw new CommandError('usage', 'a node cannot remove itself', {
        hint: [{ text: 'on its host', command: 'serfnode leave', is_local: true }],
      })
    const command = [commandPrefix(context), 'leave', ...(name ? [name] : [])].join(' ')
    const consent: Consent = async (consequence) =>
      yes ? context.err.line(consequence) : requireConsent(consequence, command, context)
    const departure =
      name === undefined
        ? await leaveHere(consent, context)
        : await leaveNamedHost(name, consent, context)
    const lines = [
      ...describeKeptData(departure.kept, departure.name ?? 'this host'),
      describeDeparture(departure, context),
    ]
    for (const line of lines) context.err.line(line)
    return 0
  },
})

const leaveHere = async (consent: Consent, context: CommandContext): Promise<Departure> => {
  const { cluster } = context.engine
  if (cluster) {
    const serfnode = commandPrefix(context)
    throw new CommandError('usage', `name the host that is to leave the cluster ${cluster.name}`, {
      hint: `${serfnode} leave HOST; to list them: ${serfnode} host ls`,
    })
  }
  const departure = await leaveCluster(await context.docker(), { consent }, context)
  if (departure) return departure
  throw new CommandError(
    'no-node',
    'no node runs services on this host, so there is nothing to remove',
  )
}

const describeDeparture = (
  { type, name, needed = [], stopped = [], forgotten }: Departure,
  context: CommandContext,
): string => {
  const event = `${name ?? 'this host'} has left`
  if (type === 'excluded')
    return `${event}; the cluster had gone on without it, so any data here may be outdated`
  if (type === 'dropped') return `${event}, and is no longer listed`
  if (type === 'last')
    return `${event}, and the cluster has ended${forgotten ? `; this machine has forgotten ${forgotten}` : ''}`
  if (forgotten)
    return `${event}; this machine knew no other host of ${forgotten}, and has forgotten it`
  const removal = `${context.engine.cluster ? `: ${commandPrefix(context)}` : ', run on another host: serfnode'} host rm ${name ?? 'NAME'}`
  if (needed.length === 0 && stopped.length > 0)
    return `${event}, and stays listed, so that ${stopped.join(', ')} stays stopped; to start that elsewhere${removal}`
  return needed.length > 0
    ? `${event}, and stays listed, so that no service starts without ${needed.join(', ')}; to give that up${removal}`
    : `${event}; to remove it from the list of hosts${removal}`
}
