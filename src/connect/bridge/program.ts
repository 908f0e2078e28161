import { embedScript } from '../../lib/embed-script.ts'
import { FRAME, MAX_FRAME_BYTES, WINDOW_BYTES } from './frames.ts'

/** An agent that is starting has no control socket yet. */
const CONNECT_TIMEOUT_S = 20

const bridgeCommand = (...target: (string | number)[]): string[] => {
  const { open, data, ack, end, close } = FRAME
  const args = [open, data, ack, end, close, MAX_FRAME_BYTES, WINDOW_BYTES, ...target]
  return ['/usr/bin/perl', '-e', embedScript('./bridge.pl', import.meta.url), ...args.map(String)]
}

export const BRIDGE_PROCESS = {
  cmd: bridgeCommand('socket', '/run/serfnode/control.sock', CONNECT_TIMEOUT_S),
  // Perl warns if the node's image names a locale that it lacks.
  env: ['LC_ALL=C'],
}

/** The command of a bridge to a TCP port of its own network namespace. */
export const portBridgeCommand = (port: number, addresses: readonly string[]): string[] =>
  bridgeCommand('port', port, ...addresses)
