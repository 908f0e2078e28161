// `serfnode keys replace-secret` and `serfnode keys rejoin`.

import type { ReplacementReport } from '../../../cluster/secret/replace/replace-secret.ts'
import { decodeToken } from '../../../cluster/secret/token.ts'
import { createAgentClient } from '../../../connect/api/agent-client.ts'
import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { formatStep } from '../../../lib/steps.ts'
import {
  awaitIngressKeys,
  fetchIngressKeys,
  type IngressKeysReport,
  isFinished,
} from '../../../operations/keys/ingress-keys.ts'
import { readSecretId } from '../../../operations/keys/list-keys.ts'
import type { CommandContext } from '../../command.ts'
import { readStdin } from '../../input/stdin.ts'

/** Long enough to finish an interrupted replacement first. */
const TIMEOUT_MS = 240_000
const INGRESS_WAIT = { timeoutMs: 300_000, intervalMs: 1_000 }

export const replaceSecret = async (
  { exclude, json }: { exclude?: string[]; json?: boolean },
  context: CommandContext,
): Promise<void> => {
  const agent = createAgentClient(context, 'replace the secret', {
    timeoutMs: TIMEOUT_MS,
    hint: 'it is safe to run the command again, which finishes the replacement',
  })
  const report = await agent.post('/v1/keys/replace', { exclude })
  const print = (lines: readonly string[]): void => {
    if (!json) for (const line of lines) context.out.line(line)
  }
  print(describeReplacement(report, commandPrefix(context)))
  const ingress = await awaitIngressKeys(() => fetchIngressKeys(context, readSecretId), {
    ...INGRESS_WAIT,
    signal: context.signal,
    onPending: () => context.err.line('waiting for the hosts to replace the keys of HTTPS'),
  })
  print([...describeKeyProgress(ingress), ...describeUserSteps(ingress, commandPrefix(context))])
  if (json) context.out.print(JSON.stringify({ ...report, ingress }, null, 2))
  if (isFinished(ingress)) return
  throw new CommandError('failed', 'the secret is replaced, but old keys of HTTPS may still work', {
    hint: [
      {
        text: 'the hosts keep trying, so do not repeat this command; follow them with',
        command: 'serfnode keys',
      },
    ],
  })
}

const about = (names: readonly string[], title: string, ...steps: string[]): string[] =>
  names.length === 0 ? [] : [`${title}: ${names.join(', ')}`, ...steps.map((step) => `  ${step}`)]

export const describeKeyProgress = (report: IngressKeysReport): string[] => {
  if (!report) return []
  if ('error' in report) return [`HTTPS: the state of its keys is unknown: ${report.error}`]
  if (isFinished(report))
    return ['HTTPS: all keys that the cluster has made are newer than its secret']
  return [
    'HTTPS: the hosts have yet to',
    ...report.pending.map(
      ({ step, failure }) => `  ${step}${failure ? `; failed: ${failure}` : ''}`,
    ),
  ]
}

export const describeUserSteps = (report: IngressKeysReport, serfnode = 'serfnode'): string[] => {
  if (!report || 'error' in report) return []
  const root = [
    'remove the old local root wherever it is trusted',
    `  print the new one with:  ${serfnode} ingress root`,
  ]
  return [
    ...about(
      report.unreachable,
      'hosts whose proxies may still use the old keys',
      'take them out of DNS and load balancers until they are back',
    ),
    ...about(report.own_certificates, 'replace and revoke your own certificates of'),
    ...about(report.acme_dns, 'change the credentials of acme_dns in'),
    ...about(report.basic_auth, 'change the passwords of basic_auth for'),
    ...(report.has_local_root ? root : []),
  ]
}

const describeReplacement = (report: ReplacementReport, serfnode: string): string[] => {
  const { members, pending, away, shut_out } = report
  const awayOf = (...kinds: string[]): string[] =>
    away.filter(({ kind }) => kinds.includes(kind)).map(({ name }) => name)
  return [
    `replaced the secret on ${members} ${members === 1 ? 'member' : 'members'}; print the new token with: ${serfnode} token`,
    ...about(pending, 'accept the old token until they have switched, which they do by themselves'),
    ...about(
      shut_out,
      'shut out',
      `a host still reaches the Compose networks until:  ${serfnode} host rm NAME`,
    ),
    ...about(
      awayOf('host', 'node'),
      'away, and cut off until they get the new token',
      `here:  ${serfnode} token > cluster.token`,
      formatStep({
        text: 'there',
        command: 'serfnode keys rejoin < cluster.token',
        is_local: true,
      }),
    ),
    ...about(
      awayOf('host'),
      'hosts that still reach the Compose networks',
      `if one will not come back:  ${serfnode} host rm NAME`,
    ),
    ...about(
      awayOf('serf'),
      'plain Serf agents, cut off until they get the new keys',
      `restart them with the output of:  ${serfnode} keys export`,
    ),
  ]
}

export const rejoin = async (context: CommandContext): Promise<void> => {
  const token = context.stdin.isTTY ? '' : (await readStdin(context.stdin)).toString().trim()
  try {
    decodeToken(token)
  } catch (error) {
    throw new CommandError('usage', token ? describeError(error) : 'there is no token on stdin', {
      hint: [
        {
          text: 'on a member with the new secret',
          command: 'serfnode token > FILE',
          is_local: true,
        },
        { text: 'then here', command: 'serfnode keys rejoin < FILE' },
      ],
    })
  }
  const agent = createAgentClient(context, 'rejoin the cluster', {
    timeoutMs: TIMEOUT_MS,
    hint: [{ text: 'it may have worked anyway; check with', command: 'serfnode status' }],
  })
  await agent.post('/v1/keys/rejoin', { token })
  context.err.line('this node uses the new secret; other nodes on its engine follow by themselves')
}
