// One host's turn. Each step is noted in the host's labels before it is taken, and may be repeated.
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import {
  isRebootBegun,
  isRebootLabel,
  listStoppedForReboot,
  REBOOT_LABELS,
  stoppedLabel,
} from '../../../spec/settings/reboot-labels.ts'
import type { DiagnosedPlacement } from '../../../views/diagnosis/problem.ts'
import type { HostView } from '../../../views/placement-view.ts'
import { replicaName } from '../../../views/text/replica-labels.ts'
import { findHostView } from '../../volumes/host-access.ts'
import { serviceOf } from '../bound-to-host.ts'
import { findBusyHost, findTrouble } from './find-trouble.ts'
import {
  isJobReplica,
  listActiveReplicas,
  listEffects,
  listMoves,
  type RebootTurn,
} from './plan-reboot.ts'
import type { RebootSession } from './reboot-session.ts'

/** How long paused services wait for another host that has dropped out. */
const LAST_CHECK_MS = 30_000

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
  const check = (view: DiagnosedPlacement) => findTrouble(view, Date.now(), host.id)
  if (isRebootBegun(host.labels)) {
    if (await awaitHost(host, session, { needsNewBoot: false })) return false
    // The trouble may come from the pause itself, so only a host in service shows whether it lasts.
    if (check(await session.actions.readView())) await backOut(host, session)
  }
  await session.waitFor(`${host.name} cannot be spared`, check)
  return true
}

const backOut = (host: HostView, session: RebootSession): Promise<void> =>
  session.withoutAlerts(host.id, () => putBack(host, session))

export const requireRebootable = ({ id, name }: HostView, { actions, command }: RebootSession) =>
  actions.requireRebootable(id, command).catch((cause: unknown) => {
    throw new CommandError('conflict', `${name} cannot be rebooted`, { cause })
  })

const takeOutAndReboot = async (turn: RebootTurn, session: RebootSession) => {
  const { host, isOwnMachine } = turn
  const { actions, command, context } = session
  const current = await session.readHost(host.id)
  const { boot } = await actions.inspectHost(host.id)
  try {
    // The plan could not check a host that was away or had begun.
    await requireRebootable(host, session)
    await session.withoutAlerts(host.id, async () => {
      const drained = current.state !== 'drained' && { [REBOOT_LABELS.drained]: 'true' }
      await session.label(host.id, { [REBOOT_LABELS.boot]: boot, ...drained })
      await drain(current, session)
      await moveFailoverData(turn, session)
      await stopWithLastCopies(host, session)
      // Jobs, moves and copies may have taken hours.
      const check = (view: DiagnosedPlacement) => findBusyHost(view, Date.now(), host.id)
      await session.waitFor(`${host.name} cannot be spared`, check, LAST_CHECK_MS)
    })
    await session.holdAlerts(host.id, session.timeout)
    if (isOwnMachine)
      context.err.line(
        'this machine reboots now; when it is back, repeat this command to end the pauses',
      )
    await actions.sendReboot(host.id, command)
  } catch (error) {
    if (!context.signal.aborted)
      await backOut(host, session).catch(() => {
        // The first error matters, and the caller reports what is still stopped.
      })
    throw error
  }
}

const drain = async ({ id, name, state }: HostView, session: RebootSession): Promise<void> => {
  const update = state === 'drained' ? {} : { drained: true, allow_outage: session.allowOutage }
  await session.actions.drain(id, update)
  await session.waitFor(`${name} is still at work`, (placement) => {
    const job = placement.replicas.find(
      (each) =>
        each.host === id && each.status?.state === 'running' && isJobReplica(placement, each),
    )
    return job && `the job ${serviceOf(job)} runs`
  })
}

/** Services that share a volume move together, so the effects are listed again after each move. */
const moveFailoverData = async ({ host, effects }: RebootTurn, { actions }: RebootSession) => {
  for (const tried: string[] = []; ; ) {
    const move = listMoves(effects, listEffects(await actions.readView(), host.id)).find(
      ({ service }) => !tried.includes(service),
    )
    if (!move) return
    tried.push(move.service)
    await actions.moveService({ ...move, from: host.id })
  }
}

const stopWithLastCopies = async ({ id }: HostView, session: RebootSession): Promise<void> => {
  const { actions, context } = session
  const placement = await actions.readView()
  const services = listEffects(placement, id).flatMap(({ type, service }) =>
    type === 'stop' || type === 'move' ? service : [],
  )
  const names = listActiveReplicas(placement)
    .filter((replica) => replica.host === id && services.includes(serviceOf(replica)))
    .map(replicaName)
  if (names.length > 0) {
    // This copy takes most changes while the services run, and a failure costs no pause.
    await actions.copyVolumes(id)
    await session.label(id, Object.fromEntries(names.map((name) => [stoppedLabel(name), 'true'])))
    context.err.line(`stopping ${names.join(', ')}`)
    await actions.stopReplicas(id, names)
  }
  await actions.copyVolumes(id)
}

/** Waits until the host works, and the gateway has its present record. Resolves to whether it has booted. */
const awaitHost = async (
  { id, name }: HostView,
  session: RebootSession,
  { needsNewBoot }: { needsNewBoot: boolean },
): Promise<boolean> => {
  let hasBooted = false
  await session.waitFor(`${name} has not rebooted in time`, async (placement) => {
    const host = findHostView(placement, id)
    if (!isHostReachable(host)) return `${name} is away`
    const before = host.labels[REBOOT_LABELS.boot]
    if (before === undefined) return `the record of ${name} has no reboot`
    const { boot, member } = await session.actions.inspectHost(id)
    hasBooted = boot !== before
    if (needsNewBoot && !hasBooted) return `${name} has not shut down yet`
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
  if (REBOOT_LABELS.drained in host.labels) await session.actions.updateHost(id, { drained: false })
  const names = listStoppedForReboot(host.labels)
  if (names.length > 0) {
    session.context.err.line(`starting ${names.join(', ')}`)
    await session.actions.startReplicas(id, names, session.timeout)
  }
  // The services need a moment to recover, so `until` stays.
  const { [REBOOT_LABELS.until]: _, ...removed } = withoutRebootLabels(host)
  await session.label(id, { ...removed, ...labels })
}
