import { encodePayload, toAskRecord } from '../../api/client/payloads.ts'
import { parseMember } from '../../cluster/catalog/member.ts'
import { createAgentClient } from '../../connect/api/agent-client.ts'
import { isAgentDown, NodeError } from '../../connect/api/node-error.ts'
import { openSerf, readBootFile } from '../../connect/open-serf.ts'
import { createQueryRunner } from '../../events/bus/queries/run-query.ts'
import type { MemberQueryRecord, MemberQueryRequest } from '../../events/bus/types.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { OperationContext } from '../context.ts'

const OPERATION = 'query the members'
/** The range of timeouts that the agent's API accepts. */
const AGENT_TIMEOUT_MS = { min: 50, max: 60_000 }

/**
 * Sends a query from the local node. Prefers the agent, which stays connected: Serf logs an error
 * when a client disconnects during a query. Falls back to Serf itself. Throws CommandError or
 * EventError.
 */
export async function* queryMembers(
  request: MemberQueryRequest,
  context: OperationContext,
): AsyncGenerator<MemberQueryRecord, void, undefined> {
  const queryViaSerf = await prepareSerfQuery(request, context)
  const { name, payload, filter = {}, timeoutMs } = request
  if (
    timeoutMs === undefined ||
    (timeoutMs >= AGENT_TIMEOUT_MS.min && timeoutMs <= AGENT_TIMEOUT_MS.max)
  ) {
    const body = {
      name,
      ...encodePayload(payload),
      ...(Object.keys(filter).length > 0 && { filter }),
      timeout_ms: timeoutMs,
    }
    const records = createAgentClient(context, OPERATION).follow('/v1/queries', body)
    try {
      for await (const record of records) {
        if (record.type === 'error')
          throw new NodeError(record.error, { message: `${OPERATION}: ${record.error.detail}` })
        yield toAskRecord(record)
      }
      return
    } catch (error) {
      if (!isAgentDown(error)) throw error
    }
  }
  yield* queryViaSerf()
}

/** Validates the request at once, but connects to Serf only when the first record is read. */
const prepareSerfQuery = async (request: MemberQueryRequest, context: OperationContext) => {
  const { id = '' } = await readBootFile(context.runDir)
  let serf: Awaited<ReturnType<typeof openSerf>> | undefined
  const connected = () => {
    if (!serf) throw new CommandError('failed', 'query serf: not connected')
    return serf
  }
  const runQuery = createQueryRunner({
    self: id,
    serf: connected,
    members: async () => (await connected().members()).map((listed) => parseMember(listed).member),
  })
  const records = runQuery(request, context.signal)
  return async function* (): AsyncGenerator<MemberQueryRecord, void, undefined> {
    serf = await openSerf(context)
    try {
      yield* records
    } finally {
      serf.close()
    }
  }
}
