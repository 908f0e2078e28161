// Adds one machine that has been checked.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { requireHost, requireHostNode } from '../../connect/nodes/find-host.ts'
import type { ContainerInspect } from '../../drivers/docker/client.ts'
import { CommandError } from '../../lib/command-error.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import type { HostInterface } from '../../network/advertise/host-address/host-network.ts'
import { LABEL } from '../../runtime/labels.ts'
import { recordHostLogin } from '../clusters/host-logins.ts'
import { refreshCluster } from '../clusters/remember-cluster.ts'
import type { OperationContext } from '../context.ts'
import { createNodeSession } from '../replace-node/session.ts'
import { awaitJoined } from './await-joined.ts'
import type { DeployNodeOptions } from './deploy.ts'
import { deployHost, triesAddresses } from './deploy-host.ts'
import { startExisting } from './ensure-node.ts'
import { checkBareMachine } from './host-image.ts'
import { installDocker } from './install-docker.ts'
import { findProblem, isExcluded } from './machines/check-machines.ts'
import { isInCluster } from './machines/judge-machines.ts'
import { type OpenMachine, withMachine } from './machines/with-machines.ts'

export const HOST_RESTART = 'unless-stopped'

export type HostNodeOptions = Pick<
  DeployNodeOptions,
  'peer' | 'tokenFile' | 'cluster' | 'env' | 'timeout'
>

export type MachineAddition = {
  options: HostNodeOptions
  /** Undefined if the user has given a token. */
  clusterIds: string[] | undefined
  /** See `NewHostFacts`. */
  companions?: HostInterface[][] | undefined
  /** Gets the client of the new host, while its login is open. */
  onAdded?: ((added: HostClient) => Promise<void>) | undefined
}

/** Sets Docker up if necessary. Only a later login gets the rights of the group `docker`. */
export const withDocker = async <T>(
  machine: OpenMachine,
  context: OperationContext,
  use: (machine: OpenMachine) => Promise<T>,
): Promise<T> => {
  if (machine.facts.docker === 'usable') return use(machine)
  await installDocker(machine.host, createProgress(context.err), context)
  return withMachine(machine.login, context, use)
}

/** Resolves to the `ip:port` of its node. */
export const addMachine = async (
  given: OpenMachine,
  { options, clusterIds, companions, onAdded }: MachineAddition,
  context: OperationContext,
): Promise<string> => {
  const checked = await checkBareMachine(given, triesAddresses(options), context)
  return withDocker(given, context, async (machine) => {
    const { signal } = context
    // The first checks could not look into an engine that was stopped or denied.
    const problem = await findProblem(machine, { installsDocker: false, clusterIds }, signal)
    if (problem) throw problem
    const { docker, facts, login } = machine
    const isKept =
      facts.node?.State.Running &&
      facts.node.Config.Labels[LABEL.deployed] === undefined &&
      isInCluster(facts, clusterIds ?? []) &&
      !(await isExcluded(machine, signal))
    const address =
      isKept && facts.node
        ? await keepNode(machine, facts.node, options, context)
        : await deployHost(machine, { ...options, restart: HOST_RESTART }, context, {
            ...checked,
            companions,
          })
    const added = createHostClient(docker, (await requireHostNode(docker, facts.at)).Id, signal)
    const cluster = clusterIds ? await requireHost(context) : added
    const typed = { ...login, hostId: (await added.hosts()).self }
    await recordHostLogin(cluster, typed)
    await refreshCluster(cluster, [typed], context)
    await onAdded?.(added)
    return address
  })
}

/** A node from `up` or `docker run` has options that a replacement would lose. */
const keepNode = async (
  { docker, facts }: OpenMachine,
  node: ContainerInspect,
  { timeout, env = [] }: HostNodeOptions,
  context: OperationContext,
): Promise<string> => {
  const reason = `${facts.at} is a host already, with a node that host add has not created`
  if (env.length > 0)
    throw new CommandError('exists', reason, { hint: 'leave out --env, which cannot change it' })
  context.err.line(`${reason}; to upgrade that: ${commandPrefix(context)} upgrade`)
  const session = createNodeSession(docker, timeout, context)
  const address = await startExisting(node.Id, node.Name.slice(1), session)
  const added = createHostClient(docker, node.Id, context.signal)
  await awaitJoined({ added, localHost: await requireHost(context), joins: undefined }, context)
  return address
}
