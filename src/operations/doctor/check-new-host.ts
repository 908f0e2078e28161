// The checks of `doctor` at the end of `host add`.

import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../lib/command-error.ts'
import { printable } from '../../lib/terminal/printable.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { pause, pollUntil } from '../../lib/time.ts'
import type { OperationContext } from '../context.ts'
import { examineCluster } from './examine-cluster.ts'
import { type Finding, isFailed } from './finding.ts'
import { formatProblems, formatUnchecked } from './format-findings.ts'
import { judgeCluster } from './judge-cluster.ts'
import { judgeNewHost } from './judge-new-host.ts'
import { attempt } from './observe-host.ts'
import { probeTunnels } from './probe-tunnels.ts'
import { findRouter } from './read-engine.ts'

type Nodes = Parameters<typeof examineCluster>[0]

/** The router has to start, the hosts have to swap keys, and the fallback may have to open. */
const TUNNEL_TIMEOUT_MS = 45_000
/** A host that has no tunnel, or no other host, is not kept waiting for that long. */
const FIRST_ANSWER_TIMEOUT_MS = 10_000
const RETRY_MS = 500

const REPEAT = 'its node keeps running; after the fix, repeat this command'
/** Only a host that has joined can leave. */
const LEAVE =
  'meanwhile it may get replicas; to take it out instead, run: serfnode -H ssh://USER@HOST leave'

/** Prints the warnings, and resolves to the host's name. Throws if it reaches no other host. */
export const checkNewHost = async (
  { nodes, added, id }: { nodes: Nodes; added: HostClient; id: string },
  context: OperationContext,
): Promise<string> => {
  const { err, signal } = context
  const progress = createProgress(err)
  const deadline = performance.now() + TUNNEL_TIMEOUT_MS
  progress.update('waiting for its tunnel')
  const wait = { timeoutMs: FIRST_ANSWER_TIMEOUT_MS, intervalMs: RETRY_MS, signal }
  await pollUntil(async () => (await attempt(isAnswered(added))).value, wait)
  const isLocal = nodes[0] !== added && (await nodes[0].hosts()).self === id
  for (let round = 1; ; round++) {
    const isLast = round > 1 && performance.now() > deadline
    const options = {
      focus: id,
      isBrief: !isLast,
      progress,
      signal,
      commandPrefix: commandPrefix(context),
    }
    const observations = await examineCluster(nodes, options).catch((error: unknown) => {
      // An overloaded node may miss one request. Without observations, the round is repeated.
      if (isLast || signal.aborted) throw error
      return []
    })
    const { result, findings, isSettled } = judgeNewHost(observations, { id, isLocal })
    const name = observations.find(({ host }) => host.id === id)?.host.name ?? 'the host'
    if (result === 'unconnected' && isLast) {
      const message = printable(`${name} has joined, but cannot work with any other host`)
      throw toFailure(message, [...listCauses(judgeCluster(observations), id), REPEAT, LEAVE])
    }
    // What one round finds on a way may be due to a host that has not caught up yet.
    if (result === 'unconnected' || (!isSettled && round === 1)) {
      await pause(RETRY_MS, signal)
      continue
    }
    for (const line of formatProblems(findings.map(asWarning), err.paint)) err.print(line)
    if (result === 'alone') warn(err, 'no other host is up, so that is not checked')
    return name
  }
}

const isAnswered = async (node: HostClient): Promise<boolean> => {
  const router = await findRouter(node.docker)
  const report = router && (await probeTunnels(node, router.Id))
  return report?.peers.some(({ isAnswering }) => isAnswering) ?? false
}

/** The error for a node that runs, but is not in the cluster. */
export const explainAbsence = async (
  nodes: Nodes,
  id: string,
  context: OperationContext,
): Promise<CommandError> => {
  const { err, signal } = context
  const progress = createProgress(err)
  const observations = await examineCluster(nodes, {
    focus: id,
    progress,
    signal,
    commandPrefix: commandPrefix(context),
  })
  // It has no tunnel for that very reason.
  const findings = judgeCluster(observations).filter(
    ({ check }) => check !== 'tunnel' && check !== 'packet-size',
  )
  const { warnings } = await (nodes.at(-1) ?? nodes[0]).get('/v1/node')
  const reported = findings.some(isFailed) ? [] : warnings
  return toFailure('the node is running there, but has not joined the cluster', [
    ...listCauses(findings, id),
    ...reported.map((text) => `its node says: ${printable(text)}`),
    REPEAT,
  ])
}

/** A failure of another host, such as a setting of its engine, may be the cause too. */
const listCauses = (all: readonly Finding[], id: string): string[] => {
  const findings = all.filter(
    (finding) =>
      finding.host.id === id || finding.peer?.id === id || (!finding.peer && isFailed(finding)),
  )
  const plain = (_: unknown, text: string): string => text
  const ownWays = findings.filter(({ host, peer }) => peer && host.id === id)
  return [
    ...(findings.some(isFailed) ? [] : formatUnchecked(ownWays, plain)),
    ...formatProblems(findings, plain),
  ]
}

const toFailure = (message: string, lines: readonly string[]): CommandError =>
  new CommandError('failed', message, { hint: lines.join('\n') })

/** The command succeeds, so nothing that it prints is a failure. */
const asWarning = (finding: Finding): Finding =>
  finding.status === 'failed' ? { ...finding, status: 'warning' } : finding
