// Standby copies on request: `volume copy`, and the last copy of `stop`, `down`, `host drain` and `host reboot`.

import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { StandbyView } from '../../views/custody-view.ts'
import { listVolumes, nameOfHost } from '../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../views/placement-view.ts'
import type { OperationContext } from '../context.ts'
import type { ProjectOptions } from '../project/find-project.ts'
import { findHostView, openHostAccess, type VolumeCluster } from './host-access.ts'
import { locateService } from './locate-service.ts'

/** While a copy changes its host there are two series, and only the later one is renewed. */
const listRenewed = ({ custody }: PlacementView): StandbyView[] =>
  (custody?.standbys ?? []).filter(
    ({ from, volumes }, index, all) =>
      !all
        .slice(index + 1)
        .some(
          (later) => later.from === from && later.volumes.some((name) => volumes.includes(name)),
        ),
  )

type CopySeries = Pick<
  StandbyView,
  'id' | 'from' | 'to' | 'volumes' | 'services' | 'error' | 'steps'
>

/** Those of projects that are down, and whose `down` could not take a last copy. */
const listUnfinished = ({ custody }: PlacementView): CopySeries[] =>
  (custody?.copies ?? []).filter(
    ({ state, services, final }) => state === 'standby' && services.length === 0 && !final,
  )

/** Resolves once the other host has all that was written before the call. */
const requestCopy = async (
  cluster: VolumeCluster,
  standby: CopySeries,
  force: boolean | undefined,
  { err }: OperationContext,
): Promise<void> => {
  const { placement } = cluster
  const host = findHostView(placement, standby.from)
  if (standby.to === undefined)
    throw new CommandError('conflict', `no host can take a copy: ${standby.error}`, {
      steps: standby.steps,
    })
  const subject = printable(`${listVolumes(standby)} to ${nameOfHost(placement, standby.to)}`)
  const access = await openHostAccess(cluster, host.id)
  const progress = createProgress(err)
  progress.update(`copying ${subject}`)
  await access.request('copy', { id: standby.id, force }).finally(() => progress.done())
  err.line(`copied ${subject}`)
}

export const copyNow = async (
  { service: name, force, ...options }: ProjectOptions & { service: string; force?: boolean },
  context: OperationContext,
): Promise<void> => {
  const { cluster, service } = await locateService(name, options, context)
  const standbys = listRenewed(cluster.placement).filter(({ services }) =>
    services.includes(service),
  )
  if (standbys.length === 0)
    throw new CommandError('conflict', `${service} has no standby copy to renew`, {
      hint: 'it gets one when it runs with x-serfnode.standby on a volume; see docs/data/standby.md',
    })
  for (const standby of standbys) await requestCopy(cluster, standby, force, context)
}

/**
 * Renews the selected copies, each even if another fails. Resolves to the error for those that have failed,
 * so that the command can finish its other work first. A single host has no copies.
 */
export const takeLastCopies = async (
  cluster: VolumeCluster,
  isSelected: (standby: CopySeries) => boolean,
  context: OperationContext,
): Promise<CommandError | undefined> => {
  const { placement } = cluster
  if (placement.hosts.length < 2) return undefined
  const lines: string[] = []
  const all = [...listRenewed(placement), ...listUnfinished(placement)]
  for (const standby of all.filter(isSelected))
    await requestCopy(cluster, standby, undefined, context).catch((error: unknown) => {
      context.signal.throwIfAborted()
      lines.push(
        `no last copy of ${listVolumes(standby)} was taken, so the latest writes may be only on ${nameOfHost(placement, standby.from)}: ${describeError(error, commandPrefix(context))}`,
      )
    })
  const hint = 'keep that host running; once the cause is fixed, repeat this command'
  return lines.length > 0 ? new CommandError('failed', lines.join('\n'), { hint }) : undefined
}

/** Renews the copies of a host's volumes, and throws if one fails. One that no host can take is left out. */
export const requireLastCopies = async (
  cluster: VolumeCluster,
  hostId: string,
  context: OperationContext,
): Promise<void> => {
  for (const standby of listRenewed(cluster.placement))
    if (standby.from === hostId && standby.to !== undefined)
      await requestCopy(cluster, standby, undefined, context)
}
