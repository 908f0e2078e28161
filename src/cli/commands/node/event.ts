import {
  MAX_LARGE_PAYLOAD_BYTES,
  MAX_USER_EVENT_BYTES,
  maxPayloadBytes,
} from '../../../events/bus/limits.ts'
import { EVENT_BURST, EVENTS_PER_SECOND } from '../../../events/bus/rate-limiter.ts'
import { sendEvent } from '../../../operations/events/send-event.ts'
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
    await sendEvent(name, bytes, context)
    return 0
  },
})
