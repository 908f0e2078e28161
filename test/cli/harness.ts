import { Readable } from 'node:stream'
import type { CommandContext } from '../../src/cli/command.ts'
import { createScreen, type Screen } from '../../src/cli/output/screen.ts'
import { runCli } from '../../src/cli/run-cli.ts'
import { connectDocker } from '../../src/drivers/docker/client.ts'

export type CliResult = { code: number; stdout: string; stderr: string }

type World = Partial<
  Pick<CommandContext, 'cwd' | 'env' | 'docker' | 'inNode' | 'runDir' | 'signal'>
> & {
  columns?: number
  stdin?: string
  /** Told all of stdout so far, whenever there is more. */
  onOutput?: (text: string) => void
}

/** A screen that remembers; `columns` as COLUMNS would give it. */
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
  // Only `write` is ever called of an output that is no terminal.
  return { ...createScreen(output as never, env), text: () => text }
}

/** Runs a command line in this process, as `serfnode` would. */
export const serfnode = async (argv: readonly string[], world: World = {}): Promise<CliResult> => {
  const { columns, stdin = '', onOutput, ...given } = world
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
    ...given,
  })
  return { code, stdout: out.text(), stderr: err.text() }
}
