import { CommandError } from '../../lib/command-error.ts'
import type { CopyView } from '../../views/custody-view.ts'
import { isHostReporting } from '../../views/diagnosis/replica-diagnosis.ts'
import type { StreamingContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import type { Consent } from '../streams/confirm.ts'
import { type CopyChoice, chooseCopy, describePromotion } from './choose-copy.ts'
import { followTransfer } from './follow-transfer.ts'
import { openHostAccess, openVolumeCluster, type VolumeCluster } from './host-access.ts'
import { locateService } from './locate-service.ts'

export type PromoteRequest = ProjectOptions & CopyChoice & { services: readonly string[] }

/** A promotion that the copy's host would accept. `start` resolves to the id of its handover. */
export type CheckedPromotion = { copy: CopyView; start(): Promise<string> }

/** Starts services on copies of their volumes. If one is refused, nothing changes. */
export const promoteCopies = async (
  { services, copy: copyName, on, ...options }: PromoteRequest,
  consent: Consent,
  context: StreamingContext,
): Promise<void> => {
  const cluster = await openVolumeCluster(context)
  const { local, placement } = cluster
  const isNamed = copyName !== undefined
  const promotions: CheckedPromotion[] = []
  for (const name of services) {
    const { service } = await locateService(name, options, context, cluster)
    if (promotions.some(({ copy }) => copy.services.includes(service))) continue
    const copy = chooseCopy(placement, service, { copy: copyName, on })
    const checked = await checkPromotion(cluster, copy, isNamed).catch((cause: unknown) => {
      if (services.length === 1 || !(cause instanceof CommandError)) throw cause
      throw new CommandError(cause.code, `nothing is promoted, because of ${service}`, { cause })
    })
    promotions.push(checked)
  }
  await consent(
    promotions.map(({ copy }) => describePromotion(copy, placement, Date.now())).join('. '),
  )
  // All start first, since one service may need another to become ready.
  for (const id of await startPromotions(promotions)) await followTransfer(local, id, context)
}

/** Asks the copy's host, and changes nothing. `isNamed`: the user wants this copy, even if nothing is lost. */
export const checkPromotion = async (
  cluster: VolumeCluster,
  copy: CopyView,
  isNamed = false,
): Promise<CheckedPromotion> => {
  const { placement } = cluster
  const { id, from, to, volumes } = copy
  // A host that returns while the user reads the question keeps its data.
  const replace =
    isNamed && placement.hosts.some((host) => host.id === from && isHostReporting(host))
  const body = { id, volume: volumes[0], replace }
  const access = await openHostAccess(cluster, to)
  await access.request('promote', { ...body, dry_run: true })
  return { copy, start: () => access.request('promote', body) }
}

/** Resolves to the ids of the handovers. If only some have started, the error says which. */
export const startPromotions = async (
  promotions: readonly CheckedPromotion[],
): Promise<string[]> => {
  const name = (part: readonly CheckedPromotion[]): string =>
    part.flatMap(({ copy }) => copy.services).join(', ')
  const ids: string[] = []
  for (const { start } of promotions) {
    const id = await start().catch((cause: unknown) => {
      if (ids.length === 0 || !(cause instanceof CommandError)) throw cause
      const done = promotions.slice(0, ids.length)
      const rest = promotions.slice(ids.length)
      throw new CommandError('failed', `promoted ${name(done)}, but not ${name(rest)}`, { cause })
    })
    ids.push(id)
  }
  return ids
}
