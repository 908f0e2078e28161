import type { RefusalReason } from '../../drivers/serf/refusal-reason.ts'
import { describeError, SerfnodeError } from '../../lib/errors.ts'

const TOKEN = 'use the token of its cluster, printed on any node there with: serfnode token'
const GOSSIP_PORT = 'the gossip port is 7946 unless it was changed'

const PROBLEMS: Readonly<Record<RefusalReason, string>> = {
  'other-key': `belongs to another cluster than this node, or has a newer gossip key: ${TOKEN}`,
  'unwanted-key': `belongs to an encrypted cluster, but this node has no secret (SERFNODE_INSECURE=1): ${TOKEN}`,
  // Serf also reports this for other programs, since it reads only the first byte of an answer.
  'no-key': `is not encrypted (SERFNODE_INSECURE=1), or is not a Serf port (${GOSSIP_PORT}); this node uses encryption and does not join it`,
  // Serf's own text is left out: it has the port of each try, so each try would look like a new problem.
  unreadable: `accepts connections but does not answer like Serf; ${GOSSIP_PORT}`,
}

/** Explains to the user why a join failed; in Serf's words when the reason is not a known one. */
export const describeJoinFailure = (address: string, error: unknown): string => {
  const reason = error instanceof SerfnodeError ? error.facts['reason'] : undefined
  return reason === undefined
    ? `join ${address}: ${describeError(error)}`
    : `${address} ${PROBLEMS[reason as RefusalReason]}`
}
