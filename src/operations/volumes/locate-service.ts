import { CommandError } from '../../lib/command-error.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { currentProjectName, requireMatch } from '../containers/replicas.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { openVolumeCluster, type VolumeCluster } from './host-access.ts'

/** The service that `name` means, and the hosts that have its data or else its replicas. */
export const locateService = async (
  name: string,
  options: ProjectOptions,
  context: OperationContext,
  opened?: VolumeCluster,
) => {
  const cluster = opened ?? (await openVolumeCluster(context))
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
  const members = replicas.filter((each) => each.members_needed && matches.includes(each))
  if (members.length > 0)
    return { cluster, service, members, hosts: members.flatMap(({ host }) => host ?? []) }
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
  return { cluster, service, members, hosts: [...new Set(hosts)] }
}
