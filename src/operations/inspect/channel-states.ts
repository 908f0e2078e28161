import { type AgentContext, createAgentClient } from '../../connect/api/agent-client.ts'

const CHANNELS_TIMEOUT_MS = 2_000

/** The state of each member's peer channel, by member id; empty if the agent does not answer. */
export const fetchChannelStates = async (
  context: AgentContext,
): Promise<Map<string, { channel: string }>> => {
  const agent = createAgentClient(context, 'read the channels', { timeoutMs: CHANNELS_TIMEOUT_MS })
  try {
    const [{ id: self }, { channels }] = await Promise.all([
      agent.get('/v1/node'),
      agent.get('/v1/channels'),
    ])
    // The local node has just answered.
    const local = { id: self, channel: 'ok' }
    return new Map([local, ...channels].map(({ id, channel }) => [id, { channel }]))
  } catch {
    // The member list comes from Serf, and is complete without the agent.
    return new Map()
  }
}
