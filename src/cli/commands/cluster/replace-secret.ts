// `serfnode keys replace-secret` and `serfnode keys rejoin`.

import type { ReplacementReport } from '../../../cluster/secret/replace/replace-secret.ts'
import { decodeToken } from '../../../cluster/secret/token.ts'
import { createAgentClient } from '../../../connect/api/agent-client.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { CommandContext } from '../../command.ts'
import { readStdin } from '../../input/stdin.ts'

/** Long enough to finish an interrupted replacement first. */
const TIMEOUT_MS = 240_000

export const replaceSecret = async (
  { exclude, json }: { exclude?: string[]; json?: boolean },
  context: CommandContext,
): Promise<void> => {
  const agent = createAgentClient(context, 'replace the secret', {
    timeoutMs: TIMEOUT_MS,
    hint: 'it is safe to run the command again, which finishes the replacement',
  })
  const report = await agent.post('/v1/keys/replace', { exclude })
  if (json) context.out.line(JSON.stringify(report, null, 2))
  else for (const line of describeReplacement(report)) context.out.line(printable(line))
}

const describeReplacement = (report: ReplacementReport): string[] => {
  const { members, pending, away, shut_out } = report
  const awayOf = (...kinds: string[]): string[] =>
    away.filter(({ kind }) => kinds.includes(kind)).map(({ name }) => name)
  const about = (names: readonly string[], title: string, ...steps: string[]): string[] =>
    names.length === 0 ? [] : [`${title}: ${names.join(', ')}`, ...steps.map((step) => `  ${step}`)]
  return [
    `replaced the secret on ${members} ${members === 1 ? 'member' : 'members'}; print the new token with: serfnode token`,
    ...about(pending, 'accept the old token until they have switched, which they do by themselves'),
    ...about(
      shut_out,
      'shut out',
      'a host still reaches the Compose networks until:  serfnode host rm NAME',
    ),
    ...about(
      awayOf('host', 'node'),
      'away, and cut off until they get the new token',
      'here:   serfnode token > cluster.token',
      'there:  serfnode keys rejoin < cluster.token',
    ),
    ...about(
      awayOf('host'),
      'hosts that still reach the Compose networks',
      'if one will not come back:  serfnode host rm NAME',
    ),
    ...about(
      awayOf('serf'),
      'plain Serf agents, cut off until they get the new keys',
      'restart them with the output of:  serfnode keys export',
    ),
  ]
}

export const rejoin = async (context: CommandContext): Promise<void> => {
  const token = context.stdin.isTTY ? '' : (await readStdin(context.stdin)).toString().trim()
  try {
    decodeToken(token)
  } catch (error) {
    throw new CommandError('usage', token ? describeError(error) : 'there is no token on stdin', {
      hint: 'on a member with the new secret: serfnode token > FILE; then here: serfnode keys rejoin < FILE',
    })
  }
  const agent = createAgentClient(context, 'rejoin the cluster', {
    timeoutMs: TIMEOUT_MS,
    hint: 'it may have worked anyway; check with: serfnode status',
  })
  await agent.post('/v1/keys/rejoin', { token })
  context.err.line('this node uses the new secret; other nodes on its engine follow by themselves')
}
