import { type HostClient, withTimeout } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { stableHash } from '../../lib/hash.ts'
import type { RiskPrefixes } from '../../views/text/describe-risks.ts'
import type { OperationContext } from '../context.ts'

const TIMEOUT_MS = 10_000

/** A remembered cluster is reached through any of its hosts, and `-H` through only one. */
export const toRiskPrefixes = (context: Pick<OperationContext, 'engine'>): RiskPrefixes => {
  const prefix = commandPrefix(context)
  return context.engine.cluster ? { prefix, afterLoss: prefix } : { prefix }
}

/**
 * Says which services one host's death would stop, unless a command has said the same before. The
 * cluster remembers that, because the list also changes between commands, as when a host joins by token.
 */
export const reportRisks = async (
  host: HostClient,
  context: Pick<OperationContext, 'err' | 'engine'>,
): Promise<void> => {
  const { err } = context
  if (err.hidesProgress) return
  try {
    const client = withTimeout(host, TIMEOUT_MS)
    const { hosts, risks, reported } = await client.get('/v1/risks')
    const digest = risks.length > 0 ? stableHash(risks) : ''
    if (hosts < 2 || digest === reported) return
    const { summarizeRisks } = await import('../../views/text/describe-risks.ts')
    for (const line of summarizeRisks(risks, toRiskPrefixes(context))) err.line(line)
    await client.post('/v1/risks/reported', { digest })
  } catch {
    // The command has done its work, and the next command asks again.
  }
}
