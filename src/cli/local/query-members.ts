import { parseMember } from '../../cluster/catalog/member.ts'
import { createQueryRunner } from '../../events/bus/queries/run-query.ts'
import type { MemberQueryRecord, MemberQueryRequest } from '../../events/bus/types.ts'
import { CliError } from '../cli-error.ts'
import type { CommandContext } from '../command.ts'
import { isAgentDown, queryViaAgent } from './agent-api.ts'
import { openSerf, readBootFile } from './open-serf.ts'

/** The time-outs that the agent's API takes. */
const AGENT_MS = { least: 50, most: 60_000 }

/**
 * Asks as the node we are in: through its agent, since Serf logs an error when a client hangs up on a
 * query, and the agent stays; through serf itself when there is no agent. Throws CliError or EventError.
 */
export async function* queryMembers(
  request: MemberQueryRequest,
  context: CommandContext,
): AsyncGenerator<MemberQueryRecord, void, undefined> {
  const bySerf = await askBySerf(request, context)
  const { name, payload, filter = {}, timeoutMs } = request
  if (timeoutMs === undefined || (timeoutMs >= AGENT_MS.least && timeoutMs <= AGENT_MS.most)) {
    const options = { ...filter, ...(timeoutMs !== undefined && { timeoutMs }) }
    try {
      return yield* queryViaAgent(name, payload, { options, context })
    } catch (error) {
      if (!isAgentDown(error)) throw error
    }
  }
  yield* bySerf()
}

/** Through serf itself; checks the request at once, and connects when the first record is wanted. */
const askBySerf = async (request: MemberQueryRequest, context: CommandContext) => {
  const { id = '' } = await readBootFile(context.runDir)
  let serf: Awaited<ReturnType<typeof openSerf>> | undefined
  const connected = () => {
    if (!serf) throw new CliError('failed', 'ask serf: not connected')
    return serf
  }
  const ask = createQueryRunner({
    self: id,
    serf: connected,
    members: async () => (await connected().members()).map((one) => parseMember(one).member),
  })
  const records = ask(request, context.signal)
  return async function* (): AsyncGenerator<MemberQueryRecord, void, undefined> {
    serf = await openSerf(context)
    try {
      yield* records
    } finally {
      serf.close()
    }
  }
}
