import { CommandError } from '../../lib/command-error.ts'
import { RECOVERY_CAPABILITY } from '../../spec/service/capabilities.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { StreamingContext } from '../context.ts'
import { describeUpdates, hasCapability } from '../hosts/check-capabilities.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import type { Consent } from '../streams/confirm.ts'
import { type CopyChoice, chooseCopy, describePromotion } from './choose-copy.ts'
import { followTransfer } from './follow-transfer.ts'
import { findHostView, openHostAccess, type VolumeCluster } from './host-access.ts'
import { locateService } from './locate-service.ts'

export type PromoteRequest = ProjectOptions & CopyChoice & { service: string }

/** Starts a service on a copy of its volumes. */
export const promoteCopy = async (
  { service: name, copy: copyName, on, ...options }: PromoteRequest,
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
  const { cluster, service } = await locateService(name, options, context)
  const { placement } = cluster
  const isNamed = copyName !== undefined
  if (isNamed) await assertUpdated(cluster, placement.self)
  const copy = chooseCopy(placement, service, { copy: copyName, on })
  const { id, from, to, state, volumes } = copy
  // A host that returns while the user reads the question keeps its data.
  const replace =
    isNamed && placement.hosts.some((host) => host.id === from && isHostReporting(host))
  if (replace || state !== 'standby') await assertUpdated(cluster, to)
  const body = hasCapability(findHostView(placement, to), RECOVERY_CAPABILITY)
    ? { id, volume: volumes[0], replace }
    : { id }
  const access = await openHostAccess(cluster, to)
  await access.request('promote', { ...body, dry_run: true })
  await consent(describePromotion(copy, placement, Date.now()))
  await followTransfer(cluster.local, await access.request('promote', body), context)
}

const assertUpdated = async ({ local, placement }: VolumeCluster, id: string): Promise<void> => {
  const host = findHostView(placement, id)
  if (hasCapability(host, RECOVERY_CAPABILITY)) return
  throw new CommandError(
    'conflict',
    `the Serfnode on ${host.name} can promote only the current standby copy of a lost host`,
    { hint: await describeUpdates([host], local) },
  )
}
