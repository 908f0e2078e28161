// `host add` for a cluster that exists.

import type { HostClient } from '../../connect/api/host-client.ts'
import { listClusterNames } from '../../connect/clusters/cluster-store.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { resolveEngineAddress } from '../../connect/engine/connect.ts'
import type { SshLoginOptions } from '../../connect/engine/ssh-engine.ts'
import { findHostNode, requireHost } from '../../connect/nodes/find-host.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { CommandError } from '../../lib/command-error.ts'
import { shellQuote } from '../../lib/strings.ts'
import { warnInLines } from '../../lib/terminal/screen.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { reportRisks } from '../hosts/report-risks.ts'
import { assertRunsRemoteNodes } from '../run-node/security-modes.ts'
import { addInTurn } from './add-in-turn.ts'
import { addMachine, type HostNodeOptions } from './add-machine.ts'
import { askConsent } from './machines/ask-consent.ts'
import { assertNoProblems, findProblems, readJoinedCluster } from './machines/check-machines.ts'
import { findTakenName } from './machines/judge-machines.ts'
import { listCompanions, withMachines } from './machines/with-machines.ts'

export type AddHostOptions = HostNodeOptions & {
  installsDocker: boolean
  /** Whether this machine may become a host without a question. */
  yes?: boolean | undefined
  /** False for a command that goes on to change the cluster. */
  reportsRisks?: boolean
}

/** Makes machines hosts, or upgrades their nodes. Prints the `ip:port` of each node. */
export const addHosts = async (
  logins: readonly SshLoginOptions[],
  { installsDocker, yes, reportsRisks = true, ...options }: AddHostOptions,
  context: StreamingContext,
): Promise<void> => {
  const hasToken = (options.peer ?? options.tokenFile) !== undefined
  if (hasToken && logins.length > 1) {
    throw new CommandError('usage', '--peer and --token-file take one machine at a time', {
      hint: 'or connect to that cluster, and then leave them out: serfnode context add USER@HOST',
    })
  }
  const cluster = hasToken
    ? undefined
    : await readJoinedCluster(await requireCluster(logins, context))
  const clusterIds = cluster?.ids
  const conclude = async (added: HostClient): Promise<void> => {
    if (!hasToken)
      context.err.line(`to spread the running replicas: ${commandPrefix(context)} rebalance`)
    if (reportsRisks) await reportRisks(added, context)
  }
  await withMachines(logins, context, async (all, failures) => {
    const machines = all.map(({ facts }) => facts)
    const problems = await findProblems(all, { installsDocker, clusterIds }, context.signal)
    const taken = machines.flatMap((each) => findTakenName(each, cluster?.liveNames ?? []) ?? [])
    // Earlier releases add one such machine, and scripts may rely on that.
    assertNoProblems([...failures, ...problems, ...(logins.length > 1 ? taken : [])], context)
    for (const { message } of taken) warnInLines(context.err, message)
    const alternative =
      cluster && !yes ? await findAlternative(cluster, logins, context) : undefined
    await askConsent({ machines, installsDocker, alternative }, context)
    const add = async (machine: (typeof all)[number]): Promise<void> => {
      const companions = context.engine.cluster && listCompanions(machine, all)
      const addition = {
        options,
        clusterIds,
        companions,
        onAdded: machine === all.at(-1) ? conclude : undefined,
      }
      context.out.line(await addMachine(machine, addition, context))
    }
    await addInTurn({ all }, add, context)
  })
}

const isLocalEngine = async (context: OperationContext): Promise<boolean> =>
  (await resolveEngineAddress(context)).type === 'unix'

/** The commands that add these machines to a cluster which this machine remembers, or to a new one. */
const suggestCommands = async (
  logins: readonly SshLoginOptions[],
  { env }: OperationContext,
): Promise<string> => {
  const { key, acceptNew } = logins[0] ?? {}
  const flags = [...(key ? ['--key', key] : []), ...(acceptNew ? ['--accept-new'] : [])]
  const words = [...logins.map(({ user, ip }) => `${user}@${ip}`), ...flags].map(shellQuote)
  const known = (await listClusterNames(env)).map((name) => `serfnode -c ${name} host add`)
  return [...known, 'serfnode host add --new NAME']
    .map((command) => [command, ...words].join(' '))
    .join('\nor: ')
}

/** What to run instead, if the cluster so far is only this machine, which may be a developer's laptop. */
export const findAlternative = async (
  { size }: { size: number },
  logins: readonly SshLoginOptions[],
  context: OperationContext,
): Promise<string | undefined> =>
  size === 1 && (await isLocalEngine(context)) ? suggestCommands(logins, context) : undefined

const requireCluster = async (
  logins: readonly SshLoginOptions[],
  context: OperationContext,
): Promise<HostClient> => {
  const docker = await context.docker()
  const refuse = async (reason: string, ...more: string[]): Promise<never> => {
    const hint = [`run: ${await suggestCommands(logins, context)}`, ...more].join('\n')
    throw new CommandError('no-node', `there is no cluster to add to: ${reason}`, { hint })
  }
  const node = await findHostNode(docker).catch(async (error: unknown) => {
    if (!isDockerError(error, 'unreachable') || !(await isLocalEngine(context))) throw error
    return refuse('none is selected, and no Docker engine runs on this machine')
  })
  if (!node) {
    const own = `if this host is to be one of the servers, first run: ${commandPrefix(context)} up`
    await refuse('no node runs services on this host', own)
  }
  assertRunsRemoteNodes(await docker.info())
  return requireHost(context)
}
