import { createHostClient, type HostClient } from '../../../connect/api/host-client.ts'
import { forgetCluster } from '../../../connect/clusters/cluster-store.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { describeUnreachable, isHostReachable } from '../../../connect/engine/host-engines.ts'
import { findHostNode } from '../../../connect/nodes/find-host.ts'
import { refuseOldNode } from '../../../connect/nodes/refuse-old-hosts.ts'
import type { Docker } from '../../../drivers/docker/client.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { createProgress } from '../../../lib/terminal/progress.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { findClusterIdentity } from '../../../spec/compose/cluster-name.ts'
import { nameOfHost } from '../../../views/diagnosis/custody-notes.ts'
import type { PlacementView } from '../../../views/placement-view.ts'
import { findRemembered } from '../../clusters/remember-cluster.ts'
import type { StreamingContext } from '../../context.ts'
import type { Consent } from '../../streams/confirm.ts'
import { awaitCluster } from '../await-cluster.ts'
import type { ClusterFacts } from '../bound-to-host.ts'
import { removeDeadHost, uninstallHost } from '../remove-host.ts'
import { handOver } from './hand-over.ts'
import { inspectRemains } from './inspect-remains.ts'
import type { KeptData } from './kept-data.ts'
import { describeLeave, isLastHost, listNeededData, planLeave } from './plan-leave.ts'

export type Departure = {
  /** `excluded`: the cluster had removed this host already. `dropped`: it does not list it any more. */
  type: 'drained' | 'dropped' | 'last' | 'without-node' | 'excluded'
  name?: string
  kept: KeptData[]
  /** The data there that services would miss if the host were removed. */
  needed?: string[]
  /** The stopped services that would start then. */
  stopped?: string[]
  /** The cluster that this machine no longer remembers. */
  forgotten?: string | undefined
}

/** `isNamed`: the user has named the host. Scripts that run a plain `leave` expect no question. */
export type LeaveOptions = { consent: Consent; isNamed?: boolean }

/** Uninstalls the host on this engine. Undefined if it has nothing of a host. */
export const leaveCluster = async (
  docker: Docker,
  options: LeaveOptions,
  context: StreamingContext,
): Promise<Departure | undefined> => {
  const node = await findHostNode(docker)
  refuseOldNode(node)
  const placement = node && (await reviveNode(docker, node.Id, context.signal))
  if (!placement) {
    if (node && options.isNamed)
      await options.consent(
        'its node does not start, so its services will stop without a handover; volumes and data folders stay',
      )
    if (!(await removeDeadHost(docker, node, context))) return undefined
    return { type: 'without-node', kept: await inspectRemains(docker, { node }, context) }
  }
  const local = createHostClient(docker, node.Id, context.signal)
  const facts =
    placement.excluded === undefined ? await vacate(local, placement, options, context) : undefined
  const progress = createProgress(context.err)
  progress.update('removing its containers and networks')
  await uninstallHost(docker, node, context).finally(progress.done)
  const kept = await inspectRemains(docker, { node, facts }, context)
  if (!facts) return { type: 'excluded', kept }
  const name = nameOfHost(placement, placement.self)
  if (!isLastHost(placement))
    return { type: 'drained', name, kept, needed: listNeededData(facts, placement.self) }
  const remembered = await findRemembered(findClusterIdentity(placement.hosts), context.env)
  if (remembered) await forgetCluster(remembered.name, context.env)
  return { type: 'last', name, kept, forgotten: remembered?.name }
}

/** Asks if need be, and hands over what can go. Resolves to what the node knows at its end. */
const vacate = async (
  local: HostClient,
  placement: PlacementView,
  { consent, isNamed }: LeaveOptions,
  context: StreamingContext,
): Promise<ClusterFacts> => {
  const { self } = placement
  assertNotCutOff(placement, commandPrefix(context))
  const [services, drained] = await Promise.all([
    local.services(),
    local.get('/v1/hosts', { drained: self }),
  ])
  const plan = planLeave({ placement, services }, drained)
  const consequence = describeLeave(plan, nameOfHost(placement, self))
  const interrupts = plan.isLast || plan.moving.length + plan.stopping.length > 0
  if (interrupts || (consequence && isNamed)) await consent(consequence)
  else if (consequence) warn(context.err, consequence)
  const current = await local.hosts()
  assertNotCutOff(current, commandPrefix(context))
  if (isLastHost(current) !== plan.isLast)
    throw new CommandError(
      'conflict',
      'a host has joined or left meanwhile, so nothing was changed',
      { hint: 'repeat this command' },
    )
  if (!plan.isLast) await handOver(local, current, plan, context)
  return { placement: await local.hosts(), services: await local.services() }
}

/** The others would take this host for lost, and its services would stop although the cluster goes on. */
const assertNotCutOff = ({ self, hosts }: PlacementView, serfnode: string): void => {
  const others = hosts.filter(({ id, left }) => id !== self && !left)
  if (others.length === 0 || others.some(isHostReachable)) return
  const steps = others.map(
    (host) =>
      `${host.name} ${describeUnreachable(host)}; bring it back, or if it is gone for good: ${serfnode} host rm ${host.name}`,
  )
  throw new CommandError('conflict', 'no other host is up that could take over', {
    hint: steps.join('\n'),
  })
}

/** Starts the node if necessary, and waits until it knows its peers. Undefined if it cannot run. */
const reviveNode = async (
  docker: Docker,
  id: string,
  signal: AbortSignal,
): Promise<PlacementView | undefined> => {
  const host = createHostClient(docker, id, signal)
  try {
    await docker.startContainer(id)
    return await awaitCluster(host)
  } catch (cause) {
    signal.throwIfAborted()
    if (!(cause instanceof CommandError || isDockerError(cause))) throw cause
    const { Name, State } = await docker.inspectContainer(id)
    if (!State.Running || State.Restarting) return undefined
    throw new CommandError('failed', 'the node of this host does not answer', {
      cause,
      hint: [
        [{ text: 'see why, on that machine', command: 'serfnode status', is_local: true }],
        [
          {
            text: `to leave without it, which stops its services without a handover, run on that machine: docker rm --force ${Name.slice(1)}; then repeat this command`,
          },
        ],
      ],
    })
  }
}
