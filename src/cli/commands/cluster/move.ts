import { CommandError } from '../../../lib/command-error.ts'
import { toServiceKey } from '../../../lib/replica-key.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import { currentProjectName, requireMatch } from '../../../operations/containers/replicas.ts'
import type { ProjectOptions } from '../../../operations/project/find-project.ts'
import { requireConsent } from '../../../operations/streams/confirm.ts'
import { followTransfer } from '../../../operations/volumes/follow-transfer.ts'
import {
  findHostView,
  openHostAccess,
  openVolumeCluster,
} from '../../../operations/volumes/host-access.ts'
import { moveService } from '../../../operations/volumes/move-service.ts'
import { formatAge } from '../../../spec/units.ts'
import {
  findBestCopy,
  isUnderWay,
  listVolumes,
  nameOfHost,
} from '../../../views/diagnosis/custody-notes.ts'
import { formatUtc } from '../../../views/text/format.ts'
import { argument, type CommandContext, defineCommand, option } from '../../command.ts'
import { projectOptions } from '../../options/project.ts'

/** The service that `name` means, and the hosts that have its data or else its replicas. */
const locateService = async (name: string, options: ProjectOptions, context: CommandContext) => {
  const cluster = await openVolumeCluster(context)
  const { replicas, volumes = [] } = cluster.placement
  const candidates = [...replicas, ...volumes.filter(({ state }) => state !== 'unused')].filter(
    ({ project }) => project === (options.projectName ?? project),
  )
  const matches = requireMatch(candidates, name, await currentProjectName(options, context))
  const [service = '', ...others] = new Set(
    matches.map((each) => toServiceKey(each.project, each.service)),
  )
  if (others.length > 0)
    throw new CommandError('usage', `name one service: ${[service, ...others].join(', ')}`)
  // A stopped replica, or a volume that is not set aside yet, may be on a host that the data has left.
  const handover = cluster.placement.custody?.handovers.findLast(({ services }) =>
    services.includes(service),
  )
  const own = matches.filter((each) => 'name' in each)
  const hosts = (own.length > 0 ? own : matches).flatMap(({ host }) =>
    handover &&
    host === handover.from &&
    (own.length === 0 || handover.kept.some(({ name }) => handover.volumes.includes(name)))
      ? handover.to
      : (host ?? []),
  )
  return { cluster, service, hosts: [...new Set(hosts)] }
}

export const move = defineCommand<
  ProjectOptions & { service: string; host?: string; cancel?: boolean }
>({
  summary: 'move a service with its volumes to another host',
  description:
    'Copies while the service runs, and stops it only for the last pass. Services that share a volume or a namespace with it move too. The old volumes are kept under another name. The move goes on if you close the command. See docs/guides/moving-data.md.',
  arguments: [
    argument('<service>', 'SERVICE or PROJECT/SERVICE'),
    argument('[host]', 'default: one that fits'),
  ],
  options: [option('--cancel', 'give up the move that is under way'), ...projectOptions()],
  examples: [['serfnode move db h2', 'before you replace the machine of a database']],
  runsIn: 'anywhere',
  run: async ({ service: name, host, cancel, ...options }, context) => {
    const { cluster, service, hosts } = await locateService(name, options, context)
    const { placement } = cluster
    const to = host === undefined ? undefined : findHostView(placement, host).id
    const current = placement.custody?.moves.find(
      (each) => isUnderWay(each) && each.services.includes(service),
    )
    const sources = hosts.filter((id) => id !== to)
    if (cancel) {
      if (!current) throw new CommandError('conflict', `${service} is not being moved`)
      await (await openHostAccess(cluster, current.from)).request('cancel', { id: current.id })
      context.err.line(`cancelled the move of ${service}`)
    } else if (current && current.to === (to ?? current.to))
      await followTransfer(cluster.local, current.id, context)
    else if (hosts.length === 0)
      throw new CommandError('conflict', `${service} is on no host`, {
        hint: `to see why: serfnode explain ${service}`,
      })
    else if (sources.length === 0) context.err.line(printable(`${service} is on ${host} already`))
    else for (const from of sources) await moveService(cluster, { service, from, to }, context)
    return 0
  },
})

export const promote = defineCommand<ProjectOptions & { service: string; yes?: boolean }>({
  summary: 'start a service on its standby copy, because its host is lost',
  description:
    'What was written after the copy is missing then. If the host returns, it keeps its volume under another name, and starts nothing on it. See docs/guides/standby.md.',
  arguments: [argument('<service>', 'SERVICE or PROJECT/SERVICE')],
  options: [option('-y, --yes', 'do not ask for confirmation'), ...projectOptions()],
  examples: [['serfnode promote db', 'says how old the copy is, and asks']],
  runsIn: 'anywhere',
  run: async ({ service: name, yes, ...options }, context) => {
    const { cluster, service } = await locateService(name, options, context)
    const { placement } = cluster
    const standby = findBestCopy(placement, service)
    if (!standby?.copy || !standby.to)
      throw new CommandError('conflict', `${service} has no standby copy`, {
        hint: 'see what there is: serfnode volume ls',
      })
    const [from, to, { taken }] = [
      nameOfHost(placement, standby.from),
      nameOfHost(placement, standby.to),
      standby.copy,
    ]
    const access = await openHostAccess(cluster, standby.to)
    await access.request('promote', { id: standby.id, dry_run: true })
    const consequence = `${standby.services.join(', ')} will start on ${to} with the copy of ${listVolumes(standby)} from ${formatUtc(taken)}, which is ${formatAge(Date.now() - Date.parse(taken))} old, and without what was written later; if ${from} is only cut off, it may go on serving on its side`
    if (yes) context.err.line(printable(consequence))
    else await requireConsent(consequence, `serfnode promote ${name}`, context)
    await followTransfer(
      cluster.local,
      await access.request('promote', { id: standby.id }),
      context,
    )
    return 0
  },
})
