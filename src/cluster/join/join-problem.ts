import type { RefusalReason } from '../../drivers/serf/refusal-reason.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'
import { formatStep } from '../../lib/steps.ts'

const TOKEN_HINT = formatStep({
  text: 'use the token of its cluster, printed on any node there with',
  command: 'serfnode token',
  is_local: true,
})
const GOSSIP_PORT_HINT = 'the gossip port is 7946 unless it was changed'

const PROBLEMS: Readonly<Record<RefusalReason, string>> = {
  'other-key': `belongs to another cluster than this node, or has a newer gossip key: ${TOKEN_HINT}`,
  'unwanted-key': `belongs to an encrypted cluster, but this node has no secret (SERFNODE_INSECURE=1): ${TOKEN_HINT}`,
  // Serf reports this for other programs too, because it reads only the first byte of the answer.
  'no-key': `is not encrypted (SERFNODE_INSECURE=1), or is not a Serf port (${GOSSIP_PORT_HINT}); this node uses encryption and does not join it`,
  // Omits Serf's message: it contains the source port, so every attempt would look like a new problem.
  unreadable: `accepts connections but does not answer like Serf; ${GOSSIP_PORT_HINT}`,
}

/** Explains why a join failed. Falls back to Serf's message if the reason is unknown. */
export const describeJoinFailure = (address: string, error: unknown): string => {
  const reason = error instanceof SerfnodeError ? error.facts['reason'] : undefined
  return reason === undefined
    ? `join ${address}: ${describeError(error)}`
    : `${address} ${PROBLEMS[reason as RefusalReason]}`
}
