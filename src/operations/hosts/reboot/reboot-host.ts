// One host's turn. Each step is noted in the host's labels before it is taken, and may be repeated.
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import {
  isRebootBegun,
  isRebootLabel,
  listStoppedForReboot,
  REBOOT_LABELS,
  stoppedLabel,
} from '../../../spec/settings/reboot-labels.ts'
import type { HostView } from '../../../views/placement-view.ts'
import { replicaName } from '../../../views/text/replica-labels.ts'
import { assertNoProblems, openReplicaControl } from '../../lifecycle/replica-control.ts'
import { targetName } from '../../lifecycle/replica-target.ts'
import { startReplicas } from '../../lifecycle/start-replicas.ts'
import { stopReplicas } from '../../lifecycle/stop-replicas.ts'
import { requireLastCopies } from '../../volumes/copy-now.ts'
import { findHostView, openHostAccess } from '../../volumes/host-access.ts'
import { moveService } from '../../volumes/move-service.ts'
import { serviceOf } from '../bound-to-host.ts'
import { followMoves, hostPath } from '../follow-moves.ts'
import { findTrouble } from './find-trouble.ts'
import { readBootId, sendReboot } from './host-shell.ts'
import {
  isJobReplica,
  listActiveReplicas,
  listEffects,
  listMoves,
  type RebootTurn,
} from './plan-reboot.ts'
import type { RebootSession } from './reboot-session.ts'

const openCluster = async (session: RebootSession) => {
  const placement = await session.readView()
  return { local: session.gateway(), placement }
}

export const openShell = async (session: RebootSession, hostId: string) =>
  openHostAccess(await openCluster(session), hostId)

/** The values that remove the host's labels of the reboot. */
export const withoutRebootLabels = ({ labels }: HostView): Record<string, string> =>
  Object.fromEntries(Object.keys(labels).flatMap((key) => (isRebootLabel(key) ? [[key, '']] : [])))

export const rebootHost = async (turn: RebootTurn, session: RebootSession): Promise<void> => {
  const { host } = turn
  if (await isRebootDue(host, session)) {
    await takeOutAndReboot(turn, session)
    await awaitHost(host, session, { needsNewBoot: true })
  }
  await session.withoutAlerts(host.id, async () => {
    await putBack(host, session, { [REBOOT_LABELS.done]: new Date().toISOString() })
    await session.waitFor(`${host.name} is back, but the cluster has not recovered`, (placement) =>
      findTrouble(placement, Date.now()),
    )
  })
  await session.label(host.id, { [REBOOT_LABELS.until]: '' })
}

/** An interrupted command may have rebooted the host already. */
const isRebootDue = async (host: HostView, session: RebootSession): Promise<boolean> => {
  if (isRebootBegun(host.labels)) return !(await awaitHost(host, session, { needsNewBoot: false }))
  await session.waitFor(`${host.name} cannot be spared`, (view) => findTrouble(view, Date.now()))
  return true
}

const takeOutAndReboot = async (turn: RebootTurn, session: RebootSession) => {
  const { host, isOwnMachine } = turn
  const { signal, err } = session.context
  const shell = await openShell(session, host.id)
  const current = await session.readHost(host.id)
  const boot = await readBootId(shell, signal)
  try {
    await session.withoutAlerts(host.id, async () => {
      const drained = current.state !== 'drained' && { [REBOOT_LABELS.drained]: 'true' }
      await session.label(host.id, { [REBOOT_LABELS.boot]: boot, ...drained })
      await drain(current, session)
      await moveFailoverData(turn, session)
      await stopWithLastCopies(host, session)
    })
    await session.holdAlerts(host.id, session.timeout)
    if (isOwnMachine)
      err.line('this machine reboots now; when it is back, repeat this command to end the pauses')
    await sendReboot(await openShell(session, host.id), session.command, signal)
  } catch (error) {
    const undo = () => session.withoutAlerts(host.id, () => putBack(host, session))
    if (!signal.aborted)
      await undo().catch(() => {
        // The first error matters, and the caller reports what is still stopped.
      })
    throw error
  }
}

const drain = async ({ id, name, state }: HostView, session: RebootSession): Promise<void> => {
  const { context, allowOutage } = session
  const update = state === 'drained' ? {} : { drained: true, allow_outage: allowOutage }
  await followMoves(session.gateway(), hostPath(id), update, context, { report: () => {} })
  await session.waitFor(`${name} is still at work`, (placement) => {
    const job = placement.replicas.find(
      (each) =>
        each.host === id && each.status?.state === 'running' && isJobReplica(placement, each),
    )
    return job && `the job ${serviceOf(job)} runs`
  })
}

/** Services that share a volume move together, so the effects are listed again after each move. */
const moveFailoverData = async ({ host, effects }: RebootTurn, session: RebootSession) => {
  for (const tried: string[] = []; ; ) {
    const cluster = await openCluster(session)
    const move = listMoves(effects, listEffects(cluster.placement, host.id)).find(
      ({ service }) => !tried.includes(service),
    )
    if (!move) return
    tried.push(move.service)
    await moveService(cluster, { ...move, from: host.id }, session.context)
  }
}

const stopWithLastCopies = async ({ id }: HostView, session: RebootSession): Promise<void> => {
  const { context } = session
  const cluster = await openCluster(session)
  const services = listEffects(cluster.placement, id).flatMap(({ type, service }) =>
    type === 'stop' || type === 'move' ? service : [],
  )
  const names = listActiveReplicas(cluster.placement)
    .filter((replica) => replica.host === id && services.includes(serviceOf(replica)))
    .map(replicaName)
  if (names.length > 0) {
    // This copy takes most changes while the services run, and a failure costs no pause.
    await requireLastCopies(cluster, id, context)
    await session.label(id, Object.fromEntries(names.map((name) => [stoppedLabel(name), 'true'])))
    context.err.line(printable(`stopping ${names.join(', ')}`))
    const { control, targets } = await findTargets(id, names, session)
    assertNoProblems(await stopReplicas(control, targets, { skipsCopies: true }))
  }
  await requireLastCopies(await openCluster(session), id, context)
}

const findTargets = async (hostId: string, names: readonly string[], session: RebootSession) => {
  const control = await openReplicaControl(session.gateway(), session.context)
  const targets = (await control.targets()).filter(
    (target) => target.view?.host === hostId && names.includes(targetName(target)),
  )
  return { control, targets }
}

/** Waits until the host works, and the gateway has its present record. Resolves to whether it has booted. */
const awaitHost = async (
  { id, name }: HostView,
  session: RebootSession,
  { needsNewBoot }: { needsNewBoot: boolean },
): Promise<boolean> => {
  let hasBooted = false
  await session.waitFor(`${name} has not rebooted in time`, async (placement, local) => {
    const host = findHostView(placement, id)
    if (!isHostReachable(host)) return `${name} is away`
    const shell = await openHostAccess({ local, placement }, id)
    const before = host.labels[REBOOT_LABELS.boot]
    if (before === undefined) return `the record of ${name} has no reboot`
    hasBooted = (await readBootId(shell, local.signal)) !== before
    if (needsNewBoot && !hasBooted) return `${name} has not shut down yet`
    const { member } = findHostView(await shell.connect(local.signal).hosts(), id)
    const stopped = listStoppedForReboot(host.labels)
    const isUnreported = placement.replicas.some(
      (each) => each.host === id && !each.status && stopped.includes(replicaName(each)),
    )
    return member !== host.member || isUnreported ? `${name} is starting` : undefined
  })
  return hasBooted
}

/** Undoes the drain and the stops of this command, and no others. Then sets `labels`. */
export const putBack = async (
  { id, name }: HostView,
  session: RebootSession,
  labels: Record<string, string> = {},
): Promise<void> => {
  const host = await session.readHost(id)
  if (!isHostReachable(host)) throw new CommandError('conflict', `${name} is unreachable`)
  if (REBOOT_LABELS.drained in host.labels)
    await session.gateway().post(hostPath(id), { drained: false })
  const names = listStoppedForReboot(host.labels)
  if (names.length > 0) {
    session.context.err.line(printable(`starting ${names.join(', ')}`))
    const { control, targets } = await findTargets(id, names, session)
    const deadline = performance.now() + session.timeout
    assertNoProblems(await startReplicas(control, targets, { deadline }))
  }
  // The services need a moment to recover, so `until` stays.
  const { [REBOOT_LABELS.until]: _, ...removed } = withoutRebootLabels(host)
  await session.label(id, { ...removed, ...labels })
}
