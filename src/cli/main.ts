import { abortOnStdinEnd } from './input/stdin.ts'
import { createProcessContext } from './process-context.ts'
import { runCli } from './run-cli.ts'

const interrupt = new AbortController()
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  // A second Ctrl-C ends the process at once.
  process.once(name, () => interrupt.abort(new Error(`interrupted by ${name}`)))
}

const context = createProcessContext(interrupt.signal)
// Left-over handles (a stream given up at a deadline) must not hold the prompt.
const end = (code: number) => context.close().finally(() => process.exit(code))

// The reader has what it wanted: serfnode members | head -1.
process.stdout.on('error', (error: NodeJS.ErrnoException) => end(error.code === 'EPIPE' ? 0 : 1))
process.stderr.on('error', () => end(1))

abortOnStdinEnd(context, () => interrupt.abort(new Error('the caller is gone')))

runCli(process.argv.slice(2), context).then((code) => {
  // Output must be out.
  process.stdout.write('', () => process.stderr.write('', () => end(code)))
})
