import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { describeUnreachable, isHostReachable } from '../../connect/engine/host-engines.ts'
import { formatReason } from '../../lib/steps.ts'
import { deadlineSignal } from '../../lib/time.ts'
import type { Verdict } from '../../runtime/replicas/start-verdict.ts'
import { mayHaveLog } from '../../spec/task/reason-code.ts'
import type { PlacementView, ReplicaView } from '../../views/placement-view.ts'
import type { ReplicaControl } from './replica-control.ts'
import { findView, type ReplicaProblem, type ReplicaTarget, targetName } from './replica-target.ts'

type Expectation = {
  judge(view: ReplicaView, target: ReplicaTarget): Verdict | Promise<Verdict>
  /** Default: no limit. */
  timeoutMs?: number | undefined
  /** In place of `timeoutMs`. */
  signal?: AbortSignal
  /** Follows the container's name when the time is up: `is not ready`. */
  timeoutText: string
}

/** Waits until this host sees each replica as expected, and returns those that it does not. */
export const awaitReplicas = async (
  control: ReplicaControl,
  targets: readonly ReplicaTarget[],
  { judge, timeoutMs, signal, timeoutText }: Expectation,
): Promise<ReplicaProblem[]> => {
  const pending = new Set(targets.filter(({ view }) => view))
  const problems: ReplicaProblem[] = []
  const fail = (target: ReplicaTarget, text: string, view = target.view): void => {
    const hasLog = !view?.stuck && (!view?.status || mayHaveLog(view.status))
    const command = `${hasLog ? 'logs' : 'explain'} ${targetName(target)}`
    const hint = [{ text: 'see why with', command: `serfnode ${command}` }]
    const message = `${target.container} ${text}`
    problems.push({ target, message, steps: view?.steps, hint, isInStatus: true })
  }
  if (pending.size === 0) return []
  const timeout = timeoutMs === undefined ? undefined : deadlineSignal(Math.ceil(timeoutMs))
  for await (const placement of control.watch(timeout ?? signal)) {
    for (const target of pending) {
      const view = findView(placement, target)
      const verdict = view
        ? (await judge(view, target)) || (findHostProblem(view, placement) ?? false)
        : 'is no longer part of its project'
      if (verdict !== false) pending.delete(target)
      if (typeof verdict === 'string') fail(target, verdict, view)
    }
    if (pending.size === 0) break
  }
  for (const target of pending) fail(target, timeoutText)
  return problems
}

const findHostProblem = (view: ReplicaView, { hosts }: PlacementView): string | undefined => {
  const host = hosts.find(({ id }) => id === view.host)
  if (host)
    return isHostReachable(host)
      ? undefined
      : `is on ${host.name}, which ${describeUnreachable(host)}`
  return view.stuck && `has no host: ${view.stuck}`
}

/** Why a waiting replica will not start without help, if so. */
export const findStartObstacle = async (
  control: ReplicaControl,
  { project, service, status, host, stuck, steps }: ReplicaView,
): Promise<string | undefined> => {
  // One that is held for its data has no task.
  if (host && stuck && !status) return `does not run: ${stuck}`
  if (status?.state !== 'waiting') return undefined
  const services = (await control.node?.services()) ?? []
  const { state, trouble } =
    services.find((each) => each.project === project && each.name === service) ?? {}
  if (state !== 'failed' || !trouble) return undefined
  // The replica's own steps follow the message already.
  return `does not run: ${steps ? trouble.reason : formatReason(trouble, commandPrefix(control.context))}`
}
