import { CommandError } from '../../lib/command-error.ts'
import { formatAge } from '../../spec/units.ts'
import { findBestCopy, listVolumes, nameOfHost } from '../../views/diagnosis/custody-notes.ts'
import { formatUtc } from '../../views/text/format.ts'
import type { StreamingContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import type { Consent } from '../streams/confirm.ts'
import { followTransfer } from './follow-transfer.ts'
import { openHostAccess } from './host-access.ts'
import { locateService } from './locate-service.ts'

/** Starts a service on its standby copy. */
export const promoteCopy = async (
  name: string,
  options: ProjectOptions,
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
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
  await consent(consequence)
  await followTransfer(cluster.local, await access.request('promote', { id: standby.id }), context)
}
