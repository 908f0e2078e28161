import { type HostClient, withTimeout } from '../../connect/api/host-client.ts'
import { stableHash } from '../../lib/hash.ts'
import { printable } from '../../lib/terminal/printable.ts'
import type { OperationContext } from '../context.ts'

const TIMEOUT_MS = 10_000

/**
 * Says which services one host's death would stop, unless a command has said the same before. The
 * cluster remembers that, because the list also changes between commands, as when a host joins by token.
 */
export const reportRisks = async (
  host: HostClient,
  { err }: Pick<OperationContext, 'err'>,
): Promise<void> => {
  if (err.hidesProgress) return
  try {
    const client = withTimeout(host, TIMEOUT_MS)
    const { hosts, risks, reported } = await client.get('/v1/risks')
    const digest = risks.length > 0 ? stableHash(risks) : ''
    if (hosts < 2 || digest === reported) return
    const { summarizeRisks } = await import('../../views/text/describe-risks.ts')
    for (const line of summarizeRisks(risks)) err.line(printable(line))
    await client.post('/v1/risks/reported', { digest })
  } catch {
    // The command has done its work, and the next command asks again.
  }
}
