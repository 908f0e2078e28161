import { encodePayload } from '../../api/client/payloads.ts'
import { createAgentClient } from '../../connect/api/agent-client.ts'
import { isAgentDown } from '../../connect/api/node-error.ts'
import { openSerf } from '../../connect/open-serf.ts'
import { checkEvent, MAX_LARGE_PAYLOAD_BYTES, maxPayloadBytes } from '../../events/bus/limits.ts'
import { CommandError } from '../../lib/command-error.ts'
import type { OperationContext } from '../context.ts'

/** Inside a node: sends a user event, through Serf itself if the agent is down. */
export const sendEvent = async (
  name: string,
  bytes: Buffer,
  context: OperationContext,
): Promise<void> => {
  const isLarge = bytes.length > maxPayloadBytes(name) && bytes.length <= MAX_LARGE_PAYLOAD_BYTES
  try {
    checkEvent(name, isLarge ? Buffer.alloc(0) : bytes)
  } catch (cause) {
    throw new CommandError('usage', 'send the event', { cause })
  }
  try {
    // Go through the agent, which enforces the rate limit for the whole node.
    await createAgentClient(context, 'send the event', {
      hint: [{ text: 'it may have been sent anyway; check with', command: 'serfnode events' }],
    }).post('/v1/events', { name, ...encodePayload(bytes) })
    return
  } catch (error) {
    if (!isAgentDown(error)) throw error
  }
  if (isLarge) {
    const limit = `only ${maxPayloadBytes(name)} are possible with this name while the agent of this node does not answer`
    const problem = `event ${name}: the payload has ${bytes.length} bytes, ${limit}`
    throw new CommandError('usage', `send the event: ${problem}`)
  }
  using serf = await openSerf(context)
  await serf.event(name, bytes, { coalesce: false })
}
