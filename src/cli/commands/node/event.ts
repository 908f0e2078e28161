import { encodePayload } from '../../../api/client/payloads.ts'
import { createAgentClient } from '../../../connect/api/agent-client.ts'
import { isAgentDown } from '../../../connect/api/node-error.ts'
import { openSerf } from '../../../connect/open-serf.ts'
import {
  checkEvent,
  MAX_LARGE_PAYLOAD_BYTES,
  MAX_USER_EVENT_BYTES,
  maxPayloadBytes,
} from '../../../events/bus/limits.ts'
import { EVENT_BURST, EVENTS_PER_SECOND } from '../../../events/bus/rate-limiter.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { argument, defineCommand, nodeOption } from '../../command.ts'
import { readStdin } from '../../input/stdin.ts'

type EventCommandOptions = { name: string; payload?: string }

export const event = defineCommand<EventCommandOptions>({
  summary: 'send a user event to all members',
  description: `Gossip carries ${MAX_USER_EVENT_BYTES} bytes for name and payload, ${maxPayloadBytes('8 long..')} of them for the payload if the name has 8 characters. Nodes fetch larger payloads, up to ${MAX_LARGE_PAYLOAD_BYTES} bytes, over the peer channel. A node can send ${EVENTS_PER_SECOND} events a second, in bursts of up to ${EVENT_BURST}; it refuses more. Events may arrive out of order.`,
  arguments: [
    argument('<name>', '1 to 64 printable characters without spaces'),
    argument('[payload]', 'the payload; - reads it from stdin'),
  ],
  options: [nodeOption()],
  examples: [
    ['serfnode event deploy v42', 'send the event deploy to all members'],
    [
      'echo \'{"tag": "v42"}\' | serfnode event deploy -',
      'with a payload that does not appear on the command line',
    ],
  ],
  runsIn: 'node',
  readsStdin: ({ payload }) => payload === '-',
  run: async ({ name, payload }, context) => {
    const bytes = payload === '-' ? await readStdin(context.stdin) : Buffer.from(payload ?? '')
    const isLarge = bytes.length > maxPayloadBytes(name) && bytes.length <= MAX_LARGE_PAYLOAD_BYTES
    try {
      checkEvent(name, isLarge ? Buffer.alloc(0) : bytes)
    } catch (cause) {
      throw new CommandError('usage', 'send the event', { cause })
    }
    try {
      // Go through the agent, which enforces the rate limit for the whole node.
      await createAgentClient(context, 'send the event', {
        hint: 'it may have been sent anyway; check with: serfnode events',
      }).post('/v1/events', { name, ...encodePayload(bytes) })
      return 0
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
    return 0
  },
})
