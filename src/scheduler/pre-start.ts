// Chooses the replica that runs the `pre_start` hooks which a service shares. As in Compose, they
// run once, before the first replica starts, and not while another one is up.
import type { SharedHookRole } from '../runtime/reconciler/task.ts'
import type { ReplicaReport } from '../runtime/replicas/replica-report.ts'
import { AWAITS_PRE_START, RUNS_PRE_START } from '../spec/service/hooks.ts'
import { isStopped, type Slot } from './slots.ts'
import { type ClusterView, isWorking } from './view.ts'

type HookView = Pick<ClusterView, 'self' | 'state' | 'liveness'>

/** By number: what this host's replicas do when they start. `slots` are all of one service. */
export const findSharedHookRoles = (
  slots: readonly Slot[],
  view: HookView,
): Record<number, SharedHookRole> =>
  Object.fromEntries(
    slots
      .filter(({ claimants }) => claimants.some(({ host }) => host === view.self))
      .map((slot) => [slot.number, findRole(slot, slots, view)]),
  )

const findRole = (slot: Slot, slots: readonly Slot[], view: HookView): SharedHookRole => {
  const { self, liveness } = view
  const reports = slots.flatMap((other) =>
    other.claimants.flatMap(({ host, claim: { report } }) => {
      const isOwn = other === slot && host === self
      const counts = !isOwn && liveness.get(host) === 'up'
      return counts && report?.version === slot.service.spec.version ? report : []
    }),
  )
  if (reports.some(hasPassedHooks)) return 'skip'
  if (reports.some((report) => isWaitingFor(report, RUNS_PRE_START))) return 'wait'
  const isAboutToStart = (other: Slot): boolean =>
    other.owner
      ? isWorking(view, other.owner.host) && !isStopped(other)
      : other.blocked === undefined
  return slots.find((other) => other === slot || isAboutToStart(other)) === slot ? 'run' : 'wait'
}

const hasPassedHooks = (report: ReplicaReport): boolean =>
  (report.hasRun || report.status.state === 'running') &&
  report.status.state !== 'stopped' &&
  !isWaitingFor(report, RUNS_PRE_START) &&
  !isWaitingFor(report, AWAITS_PRE_START)

const isWaitingFor = ({ status }: ReplicaReport, what: string): boolean =>
  status.waiting_for?.includes(what) ?? false
