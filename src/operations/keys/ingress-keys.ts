// Asks the hosts how far they are with replacing the keys of ingress. They do that without a command.

import type { ApiBody } from '../../api/schema/components.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import {
  type AgentContext,
  createAgentClient,
  createMemberClient,
} from '../../connect/api/agent-client.ts'
import { hasApiCode } from '../../connect/api/node-error.ts'
import { describeError } from '../../lib/errors.ts'
import { pollUntil } from '../../lib/time.ts'

/** `error` says why no host could tell. Undefined if the cluster has no such keys. */
export type IngressKeysReport = ApiBody<'IngressKeys'>['ingress'] | { error: string }

/** Only a host with the current secret knows what is exposed. `readSecretId` reads this node's. */
export const fetchIngressKeys = async (
  context: AgentContext,
  readSecretId: () => Promise<string>,
): Promise<IngressKeysReport> => {
  let report: IngressKeysReport
  const onError = (error: unknown): undefined => {
    // A node that runs no services has no ingress either.
    if (!hasApiCode(error, 'no-route')) report ??= { error: describeError(error) }
  }
  for (const { id, name } of (await listHosts(context).catch(onError)) ?? []) {
    const answer = await createMemberClient(context, id).get('/v1/keys/ingress').catch(onError)
    if (!answer) continue
    if (answer.cluster === (await readSecretId())) return answer.ingress
    report ??= { error: `${name} does not know of the replacement yet` }
  }
  return report
}

/** This node first. */
const listHosts = async (context: AgentContext) => {
  const { self, members } = await createAgentClient(context, 'list the hosts').get('/v1/members')
  return members
    .filter(({ id, status, tags }) => tags[STATE_TABLE] && (status === 'alive' || id === self))
    .sort((a, b) => Number(b.id === self) - Number(a.id === self))
}

/** Resolves to the last report once each step is done or has failed, or when the time is up. */
export const awaitIngressKeys = async (
  fetchReport: () => Promise<IngressKeysReport>,
  wait: { timeoutMs: number; intervalMs: number; signal: AbortSignal; onPending(): void },
): Promise<IngressKeysReport> => {
  let report: IngressKeysReport
  let isFirst = true
  await pollUntil(async () => {
    report = await fetchReport()
    if (!report || ('pending' in report && report.pending.every(({ failure }) => failure)))
      return true
    if (isFirst) wait.onPending()
    isFirst = false
    return false
  }, wait)
  return report
}

export const isFinished = (report: IngressKeysReport): boolean =>
  !report || ('pending' in report && report.pending.length === 0)
