import { Readable } from 'node:stream'
import type { CommandContext, ProcessContext } from '../../src/cli/command.ts'
import { runCli } from '../../src/cli/run-cli.ts'
import { connectDocker } from '../../src/drivers/docker/client.ts'
import { createScreen, type Screen } from '../../src/lib/terminal/screen.ts'

export type CliResult = { code: number; stdout: string; stderr: string }

type CliTestOptions = Partial<
  Pick<CommandContext, 'cwd' | 'env' | 'docker' | 'inNode' | 'runDir' | 'signal'> &
    Pick<ProcessContext, 'findCluster'>
> & {
  columns?: number
  stdin?: string
  /** Called with all of stdout so far after each write. */
  onOutput?: (text: string) => void
}

/** A screen that records its output. `columns` acts like COLUMNS. */
const memoryScreen = (
  columns: number | undefined,
  onOutput?: (text: string) => void,
): Screen & { text: () => string } => {
  let text = ''
  const output = {
    write: (part: string): void => {
      text += part
      onOutput?.(text)
    },
  }
  const env = columns === undefined ? {} : { COLUMNS: String(columns) }
  // A screen calls only `write` on an output that is not a terminal.
  return { ...createScreen(output as never, env), text: () => text }
}

/** Runs a command line in this process, as `serfnode` would. */
export const serfnode = async (
  argv: readonly string[],
  options: CliTestOptions = {},
): Promise<CliResult> => {
  const { columns, stdin = '', onOutput, ...overrides } = options
  const out = memoryScreen(columns, onOutput)
  const err = memoryScreen(columns)
  const code = await runCli(argv, {
    env: {},
    cwd: process.cwd(),
    stdin: Readable.from([Buffer.from(stdin)]),
    out,
    err,
    signal: AbortSignal.timeout(600_000),
    inNode: false,
    runDir: '/nowhere',
    docker: async () => connectDocker({ socketPath: '/var/run/docker.sock', timeoutMs: 60_000 }),
    ...overrides,
  })
  return { code, stdout: out.text(), stderr: err.text() }
}
