import { CommandError } from '../../lib/command-error.ts'
import { isUnderWay } from '../../views/diagnosis/custody-notes.ts'
import { replicaName } from '../../views/text/replica-labels.ts'
import type { StreamingContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { followTransfer } from './follow-transfer.ts'
import { findHostView, openHostAccess } from './host-access.ts'
import { locateService } from './locate-service.ts'
import { moveService } from './move-service.ts'

export type MoveRequest = ProjectOptions & {
  service: string
  host?: string
  cancel?: boolean
  allowOutage?: boolean
}

/** Begins or cancels the move of a service with its volumes, or follows the one that is under way. */
export const requestMove = async (
  { service: name, host, cancel, allowOutage, ...options }: MoveRequest,
  context: StreamingContext,
): Promise<void> => {
  const { cluster, service, hosts, members } = await locateService(name, options, context)
  const { placement } = cluster
  if (members.length > 1 && !cancel)
    throw new CommandError(
      'usage',
      `each member of ${service} has a host of its own, so they move one at a time`,
      {
        hint: `name one: ${members.map(replicaName).join(', ')}`,
      },
    )
  const to = host === undefined ? undefined : findHostView(placement, host).id
  const current = placement.custody?.moves.find(
    (each) =>
      isUnderWay(each) &&
      each.services.includes(service) &&
      (members.length === 0 || hosts.includes(each.from)),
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
      hint: [{ text: 'to see why', command: `serfnode explain ${service}` }],
    })
  else if (sources.length === 0) context.err.line(`${service} is on ${host} already`)
  else
    for (const from of sources)
      await moveService(cluster, { service, from, to, allowOutage }, context)
}
