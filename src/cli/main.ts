import { abortOnStdinEnd } from './input/stdin.ts'
import { createProcessContext } from './process-context.ts'
import { runCli } from './run-cli.ts'

const interrupt = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  // `once`, so that a second Ctrl-C kills the process immediately.
  process.once(name, () => interrupt.abort(new Error(`interrupted by ${name}`)))
}

const pluginSocket = process.env['DOCKER_CLI_PLUGIN_SOCKET']
if (pluginSocket) {
  void import('./plugin/relay-interrupt.ts').then(({ relayInterrupt }) =>
    relayInterrupt(pluginSocket, interrupt.signal),
  )
}

const context = createProcessContext(interrupt.signal)
// Exit explicitly: leftover handles, such as a stream abandoned at a deadline, would keep it alive.
const exit = (code: number) => context.close().finally(() => process.exit(code))

// EPIPE means that the reader has enough: serfnode members | head -1.
process.stdout.on('error', (error: NodeJS.ErrnoException) => exit(error.code === 'EPIPE' ? 0 : 1))
process.stderr.on('error', () => exit(1))

abortOnStdinEnd(context, () => interrupt.abort(new Error('the caller disconnected')))

void runCli(process.argv.slice(2), context).then((code) => {
  // Flush both streams first.
  process.stdout.write('', () => process.stderr.write('', () => exit(code)))
})
