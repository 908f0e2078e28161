// `host rm`. The removal comes last, because it cannot be undone and lets services start empty. Until
// then the host's record says what is left to do, so a killed command can be repeated.

import type { HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { SerfnodeError } from '../../../lib/errors.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { remainingUpgradeMs } from '../../../spec/versions/upgrade-grace.ts'
import { listCopies } from '../../../views/diagnosis/copy-notes.ts'
import { formatHandover, listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import { isHostReporting } from '../../../views/diagnosis/replica-diagnosis.ts'
import type { HostView, PlacementView } from '../../../views/placement-view.ts'
import { refreshCluster } from '../../clusters/remember-cluster.ts'
import type { StreamingContext } from '../../context.ts'
import { openVolumeCluster } from '../../volumes/host-access.ts'
import { type CheckedPromotion, startPromotions } from '../../volumes/promote-copy.ts'
import { describeHostData } from '../describe-host-data.ts'
import { followMoves, hostPath, printMoves } from '../follow-moves.ts'
import { reportRisks } from '../report-risks.ts'
import {
  awaitRecovery,
  describeMissing,
  listUndecided,
  listUninstalled,
  listUnprotected,
  listUnready,
} from './await-recovery.ts'
import { checkDeferredPromotions, checkRemoval, type RemovalPlan } from './check-removal.ts'
import { describeEffect, type PlanWording } from './describe-removal.ts'
import { findWorsening } from './plan-removal.ts'
import type { Replacement } from './replacement.ts'

export type RemovalRequest = {
  name: string
  promotes: boolean
  replacement?: Replacement | undefined
}

export type HostRemoval = RemovalRequest & {
  local: HostClient
  plan: RemovalPlan
  wording: PlanWording
}

const loadReplacement = () => import('./replacement.ts')

/** Changes nothing. */
export const prepareRemoval = async (
  request: RemovalRequest,
  context: StreamingContext,
): Promise<HostRemoval> => {
  const { local, placement } = await openVolumeCluster(context)
  const serfnode = commandPrefix(context)
  const lost = findLostHost(placement, request.name, serfnode)
  if (request.promotes) await awaitRecovery(local, (view) => listUndecided(view, lost.id), context)
  const plan = await checkRemoval(local, lost, request.promotes)
  const replacement =
    request.replacement &&
    (await (await loadReplacement()).checkReplacement(local, plan, request.replacement, context))
  return { ...request, local, plan, wording: { serfnode, replacement, clock: Date.now() } }
}

/** Carries out a plan that the user has agreed to. */
export const forgetHost = async (
  removal: HostRemoval,
  context: StreamingContext,
): Promise<void> => {
  const { local, plan, promotes, replacement } = removal
  const { id, name } = plan.lost
  const last = await takeOver(removal, context).catch(failAs(`${name} is not removed`))
  if (!promotes && !replacement) {
    await followMoves(local, hostPath(id), { forget: true }, context)
    return reportRemoval(removal, last, context)
  }
  await local.post(hostPath(id), { forget: true })
  await reportRemoval(removal, last, context)
  await checkDeferredPromotions(local, last)
    .then((promotions) => promote(removal, promotions, context))
    .catch(
      failAs(
        `${name} is removed, but a service still waits`,
        `see what it needs: ${removal.wording.serfnode} ps`,
      ),
    )
  await awaitServices(removal, context)
}

const failAs =
  (message: string, hint?: string) =>
  (cause: unknown): never => {
    throw cause instanceof SerfnodeError
      ? new CommandError('failed', message, { cause, hint })
      : cause
  }

/** The steps before the removal. Resolves to what is left of the plan. */
const takeOver = async (removal: HostRemoval, context: StreamingContext): Promise<RemovalPlan> => {
  const { local, plan, promotes, replacement } = removal
  const promoteAll = async (): Promise<void> => {
    const { promotions } = await recheck(removal)
    if (promotes) await promote(removal, promotions, context)
  }
  await promoteAll()
  if (replacement) {
    await (await loadReplacement()).addReplacement(local, plan.lost, replacement, context)
    // The new host may have made a majority.
    await promoteAll()
  }
  return recheck(removal)
}

const recheck = async ({ local, plan, promotes, wording }: HostRemoval): Promise<RemovalPlan> => {
  const current = await checkRemoval(local, plan.lost, promotes)
  const worse = findWorsening(plan.effects, current.effects)
  if (!worse) return current
  throw new CommandError(
    'conflict',
    `the plan has changed: ${describeEffect(worse, current, wording)}`,
    {
      hint: `see the new one: ${wording.serfnode} host rm ${plan.lost.name} --dry-run`,
    },
  )
}

/** Resolves once the data is in place. A service may need others to become ready, which only the removal starts. */
const promote = async (
  { local, plan, wording }: HostRemoval,
  promotions: readonly CheckedPromotion[],
  context: StreamingContext,
): Promise<void> => {
  const ids = await startPromotions(promotions)
  const list = (view: PlacementView) => listUninstalled(view, plan.lost.id, ids)
  const { view, missing } = await awaitRecovery(local, list, context)
  for (const handover of view.custody?.handovers ?? [])
    if (ids.includes(handover.id) && handover.installed)
      context.out.line(
        `${listVolumes(handover)}: ${formatHandover(handover, view, wording.serfnode)}`,
      )
  if (missing.length === 0) return
  throw new CommandError(
    'failed',
    missing.map((step) => describeMissing(step, wording.serfnode)).join('; '),
    {
      hint: `the hosts keep trying; repeat this command when that is done, see: ${wording.serfnode} ps`,
    },
  )
}

const reportRemoval = async (
  { local, name, wording }: HostRemoval,
  { placement, lost }: RemovalPlan,
  context: StreamingContext,
): Promise<void> => {
  const { err } = context
  const data = describeHostData(placement, lost.id).join(', ')
  if (data) err.line(`gone with ${name}: ${data}`)
  err.line(`removed host ${name}`)
  if (!lost.left)
    err.line(
      `it still has the secret of the cluster; if you no longer trust it: ${wording.serfnode} keys replace-secret`,
    )
  await refreshCluster(local, [], context)
}

const awaitServices = async (
  { local, plan, replacement, wording }: HostRemoval,
  context: StreamingContext,
): Promise<void> => {
  const { view, missing } = await awaitRecovery(
    local,
    (each) => listUnready(each, plan, wording.serfnode),
    context,
  )
  printMoves(plan.placement, view, context)
  if (replacement) {
    const volumes = plan.effects.flatMap(({ data }) => data)
    const copies = await awaitRecovery(local, (each) => listUnprotected(each, volumes), context)
    for (const step of copies.missing)
      warn(context.err, `still missing: ${describeMissing(step, wording.serfnode)}`)
    await reportRisks(local, context)
  }
  if (missing.length === 0) return
  const names = missing.map(({ subject }) => subject).join(', ')
  throw new CommandError('failed', `${plan.lost.name} is removed, but these do not run: ${names}`, {
    hint: [
      ...missing.map((step) => describeMissing(step, wording.serfnode)),
      `the hosts keep trying; see: ${wording.serfnode} ps`,
    ].join('\n'),
  })
}

/** By name or id. A reinstalled machine may be up under the same name. Throws CommandError. */
export const findLostHost = (
  placement: PlacementView,
  name: string,
  serfnode: string,
): HostView => {
  const { hosts } = placement
  const named = hosts.filter((host) => host.id === name || host.name === name)
  const absent = named.filter((host) => !isHostReporting(host))
  const departed = absent.filter(({ left }) => left)
  const [lost, other] = departed.length > 0 ? departed : absent
  const upgradeS = Math.ceil(remainingUpgradeMs(lost?.labels, Date.now()) / 1000)
  if (upgradeS > 0 && !lost?.left) {
    throw new CommandError(
      'conflict',
      `${name} is being upgraded, and its services may still run`,
      {
        hint: `if it has died meanwhile, repeat this command in ${upgradeS} s`,
      },
    )
  }
  if (lost && !other) return lost
  if (lost) {
    const ids = absent.map(({ id }) => id).join(', ')
    throw new CommandError('conflict', `several hosts are called ${name}; use an id: ${ids}`)
  }
  const waiting = listWaitingServices(placement).join(' ')
  const unfinished = waiting
    ? `to finish an earlier removal: ${serfnode} promote ${waiting}`
    : `if an earlier command has removed or replaced it, see what runs: ${serfnode} ps`
  if (named.length > 0) {
    throw new CommandError('conflict', `${name} is up`, {
      hint: `${unfinished}\nto uninstall a host that works: ${serfnode} leave ${name}`,
    })
  }
  const names = hosts.map((host) => host.name).join(', ')
  throw new CommandError('not-found', `there is no host ${name}; there are: ${names}`, {
    hint: unfinished,
  })
}

const listWaitingServices = (placement: PlacementView): string[] => [
  ...new Set(
    listCopies(placement)
      .filter(({ from, lacks }) => !lacks && !placement.hosts.some(({ id }) => id === from))
      .flatMap(({ services }) => services),
  ),
]
