// The checks of `host add` that come before any change.

import { createHostClient, type HostClient } from '../../../connect/api/host-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { isHostReachable } from '../../../connect/engine/host-engines.ts'
import { CommandError } from '../../../lib/command-error.ts'
import type { OperationContext } from '../../context.ts'
import { formatError } from '../../format-error.ts'
import { awaitCluster } from '../../hosts/await-cluster.ts'
import {
  findDuplicates,
  findMachineProblem,
  isInOtherCluster,
  otherClusterError,
} from './judge-machines.ts'
import { readClusterIds } from './machine-facts.ts'
import type { OpenMachine } from './with-machines.ts'

/** The cluster that machines are to join. `size` counts the hosts that have not left. */
export type JoinedCluster = { ids: string[]; liveNames: string[]; size: number }

export const readJoinedCluster = async (client: HostClient): Promise<JoinedCluster> => {
  const { hosts } = await awaitCluster(client)
  return {
    ids: await readClusterIds(client.docker, client.id),
    liveNames: hosts.filter(isHostReachable).map(({ name }) => name),
    size: hosts.filter(({ left }) => !left).length,
  }
}

/** Whether the machine's cluster has removed it, so that it is free for any cluster. */
export const isExcluded = async (
  { docker, facts: { node } }: OpenMachine,
  signal: AbortSignal,
): Promise<boolean> =>
  node?.State.Running === true &&
  (await awaitCluster(createHostClient(docker, node.Id, signal))).excluded !== undefined

/** Without `clusterIds` the user has given a token, which may move a host to another cluster. */
type MachineDemands = { installsDocker: boolean; clusterIds: string[] | undefined }

export const findProblem = async (
  machine: OpenMachine,
  { installsDocker, clusterIds }: MachineDemands,
  signal: AbortSignal,
): Promise<CommandError | undefined> =>
  clusterIds && isInOtherCluster(machine.facts, clusterIds) && !(await isExcluded(machine, signal))
    ? otherClusterError(machine.facts.at)
    : findMachineProblem(machine.facts, installsDocker)

export const findProblems = async (
  machines: readonly OpenMachine[],
  demands: MachineDemands,
  signal: AbortSignal,
): Promise<CommandError[]> => {
  const found = await Promise.all(machines.map((each) => findProblem(each, demands, signal)))
  const duplicates = findDuplicates(machines.map(({ facts }) => facts))
  return [...found.filter((problem) => problem !== undefined), ...duplicates]
}

/** Reports all problems at once, so that the user need not find them one run at a time. */
export const assertNoProblems = (
  problems: readonly unknown[],
  context: Pick<OperationContext, 'err' | 'engine'>,
): void => {
  if (problems.length === 0) return
  if (problems.length === 1) throw problems[0]
  for (const line of problems.flatMap((problem) =>
    formatError(problem, context.err, commandPrefix(context)),
  ))
    context.err.print(line)
  throw new CommandError('failed', `found ${problems.length} problems, and changed no machine`, {
    hint: 'after fixing them, repeat this command',
  })
}
