// `host reboot`: checks, prints the plan, asks, and then gives each host its turn.
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { shellQuote } from '../../../lib/strings.ts'
import { isRebootBegun, isRebootDone } from '../../../spec/settings/reboot-labels.ts'
import { describeUnfinishedReboot } from '../../../views/diagnosis/host-faults.ts'
import type { HostView, PlacementView } from '../../../views/placement-view.ts'
import type { StreamingContext } from '../../context.ts'
import { askUnless } from '../../streams/confirm.ts'
import { findHostView } from '../../volumes/host-access.ts'
import { findTrouble } from './find-trouble.ts'
import { DEFAULT_REBOOT_COMMAND } from './host-shell.ts'
import {
  assertHarmless,
  describeTurns,
  listEffects,
  listGlobalEffects,
  orderTurns,
  type RebootTurn,
} from './plan-reboot.ts'
import type { RebootActions } from './reboot-actions.ts'
import { putBack, rebootHost, requireRebootable, withoutRebootLabels } from './reboot-host.ts'
import { createRebootSession, type RebootSession, type RebootSettings } from './reboot-session.ts'

export type RebootOptions = RebootSettings & {
  hosts: readonly string[]
  dryRun?: boolean
  yes?: boolean
}

/** A host that an earlier command has taken out of service is always due, and one that it has finished never. */
export const chooseHosts = (placement: PlacementView, names: readonly string[], unixMs: number) => {
  const named = names.map((name) => findHostView(placement, name))
  const former = named.find(({ left }) => left)
  if (former) throw new CommandError('conflict', `${former.name} has left the cluster`)
  const chosen = placement.hosts.filter(
    (host) =>
      !host.left && (names.length === 0 || named.includes(host) || isRebootBegun(host.labels)),
  )
  const done = chosen.filter(({ labels }) => isRebootDone(labels, unixMs))
  return { done, due: chosen.filter((host) => !done.includes(host)) }
}

export const rebootHosts = async (
  options: RebootOptions,
  context: StreamingContext,
  actions: RebootActions,
) => {
  const { out, err } = context
  const session = createRebootSession(options, context, actions)
  const placement = await actions.awaitCluster()
  const { done, due } = chooseHosts(placement, options.hosts, Date.now())
  const isResumed = due.some(({ labels }) => isRebootBegun(labels))
  // A host that is out of service may need its pauses ended first. Its turn checks the health.
  if (!isResumed || placement.excluded) assertHealthy(placement)
  const turns = orderTurns(await Promise.all(due.map((host) => planTurn(host, placement, session))))
  const skipped = done.map(({ name }) => `${name} was rebooted by an earlier command`)
  for (const line of [...skipped, ...describeTurns(turns, placement)])
    (options.dryRun ? out : err).line(line)
  // While a host is out of service, no other seems spare. Each drain checks the members again.
  assertHarmless(turns, placement, options.allowOutage || isResumed)
  if (options.dryRun) return
  const command = toCommand(options, context)
  const names = turns.map(({ host }) => host.name)
  if (turns.length > 0)
    await askUnless(options.yes, command, context)(`${names.join(', ')} will be rebooted in turn`)
  for (const [index, turn] of turns.entries()) {
    err.line(`rebooting ${turn.host.name} (${index + 1} of ${turns.length})`)
    await rebootHost(turn, session).catch(async (error: unknown) => {
      await reportState(turn.host, names.slice(index + 1), command, session)
      throw error
    })
    out.line(`${turn.host.name} is rebooted`)
  }
  await actions.rebalance()
  await forgetProgress(session)
}

/** Puts hosts back into service without a reboot, and forgets which are done. */
export const cancelReboot = async (
  settings: RebootSettings,
  context: StreamingContext,
  actions: RebootActions,
) => {
  const session = createRebootSession(settings, context, actions)
  const begun = (await actions.readView()).hosts.filter(({ labels }) => isRebootBegun(labels))
  for (const host of begun) {
    await putBack(host, session)
    context.out.line(`${host.name} is back in service`)
  }
  if (begun.length === 0) context.out.line('no host is out of service for a reboot')
  await forgetProgress(session)
}

const assertHealthy = (placement: PlacementView): void => {
  const trouble = placement.excluded ?? findTrouble(placement, Date.now())
  if (trouble === undefined) return
  throw new CommandError('conflict', `no host is rebooted while ${trouble}`, {
    hint: [{ text: 'correct that, or stop the service; see', command: 'serfnode ps' }],
  })
}

/** It also tries all that the reboot needs on the host, but for the command itself. */
const planTurn = async (
  host: HostView,
  placement: PlacementView,
  session: RebootSession,
): Promise<RebootTurn> => {
  const { actions } = session
  const drained = await actions.simulateDrain(host.id)
  const isGateway = host.id === drained.self
  const effects = [...listEffects(drained, host.id), ...listGlobalEffects(placement, host.id)]
  const turn = { host, isGateway, effects, isOwnMachine: false }
  if (!isHostReachable(host)) return turn
  try {
    await requireRebootable(host, session)
    return { ...turn, isOwnMachine: await actions.isOwnMachine(host.id, isGateway) }
  } catch (error) {
    // It may be shutting down, and its turn begins with a wait.
    if (isRebootBegun(host.labels)) return turn
    throw error
  }
}

export const toCommand = (
  { hosts, command, allowOutage }: RebootOptions,
  context: Pick<StreamingContext, 'engine'>,
): string => {
  const flags = [
    ...(command === DEFAULT_REBOOT_COMMAND ? [] : ['--command', command]),
    ...(allowOutage ? ['--allow-outage'] : []),
  ]
  return [commandPrefix(context), 'host reboot', ...[...hosts, ...flags].map(shellQuote)].join(' ')
}

const reportState = async (
  { id, name }: HostView,
  untouched: readonly string[],
  command: string,
  { context, readHost }: RebootSession,
): Promise<void> => {
  // After Ctrl-C, or without a gateway, the state cannot be read.
  const host = context.signal.aborted ? undefined : await readHost(id).catch(() => undefined)
  const isOut = !host || isRebootBegun(host.labels)
  const state = host ? describeUnfinishedReboot(host) : 'it may be drained, with services stopped'
  const lines = [
    isOut ? `the reboot of ${name} is not finished: ${state}` : `${name} is in service`,
    untouched.length > 0 && `not rebooted yet: ${untouched.join(', ')}`,
    `to go on: ${command}`,
    isOut && `to end the pauses without a reboot: ${commandPrefix(context)} host reboot --cancel`,
  ]
  for (const line of lines) if (line) context.err.line(line)
}

const forgetProgress = async (session: RebootSession): Promise<void> => {
  const updates = (await session.actions.readView()).hosts.map(async (host) => {
    const labels = withoutRebootLabels(host)
    // Another command may have begun with it.
    if (Object.keys(labels).length > 0 && !isRebootBegun(host.labels))
      await session.label(host.id, labels)
  })
  await Promise.all(updates)
}
