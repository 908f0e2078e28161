import { writeFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { revealFlag } from '../lib/launcher/hidden-flags.ts'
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

const output = { isListing: true }
let failureCode: number | undefined
const context = createProcessContext(interrupt.signal)
// Exit explicitly: leftover handles, such as a stream abandoned at a deadline, would keep it alive.
const exit = (code: number) => context.close().finally(() => process.exit(failureCode ?? code))

for (const stream of [process.stdout, process.stderr]) {
  // Node ignores a short write to a file, as on a full disk, and discards all for a block device.
  if (!((stream as object) instanceof Socket))
    stream._write = (chunk, _, done) => {
      try {
        writeFileSync(stream.fd, chunk)
      } catch (error) {
        return done(error as Error)
      }
      done()
    }
  stream.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    if (failureCode !== undefined) return
    // The reader of a listing may have enough: serfnode members | head -1. 141 is that of SIGPIPE.
    if (code !== 'EPIPE' || !output.isListing) failureCode = code === 'EPIPE' ? 141 : 1
    if (code !== 'EPIPE') context.err.line(`error: cannot write the output: ${message}`)
    void exit(0)
  })
}

abortOnStdinEnd(context, () => interrupt.abort(new Error('the caller disconnected')))

void runCli(process.argv.slice(2).map(revealFlag), context, output).then((code) => {
  // Flush both streams first.
  process.stdout.write('', () => process.stderr.write('', () => exit(code)))
})
