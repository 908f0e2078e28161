import { execFileSync, spawn } from 'node:child_process'
import { join } from 'node:path'
import { ROOT } from './docs.ts'

const HOME = '\u001b[H'
const STYLES = /\u001b\[[0-9;?]*[A-Za-z]/g

type TerminalSize = { columns: number; rows: number }

/** Runs `serfnode` on a real terminal. */
export const onTerminal = (
  argv: readonly string[],
  size: TerminalSize,
  extraEnv: NodeJS.ProcessEnv = {},
) => programOnTerminal(['node', join(ROOT, 'bin/serfnode.mjs'), ...argv], size, extraEnv)

/** Runs any program on a real terminal (a pty from util-linux's `script`). */
export const programOnTerminal = (
  line: readonly string[],
  size: TerminalSize,
  extraEnv: NodeJS.ProcessEnv = {},
) => {
  const quoted = line.map((word) => `'${word}'`).join(' ')
  const command = `echo at $(tty) $$; stty cols ${size.columns} rows ${size.rows}; exec ${quoted}`
  const { COLUMNS: _, ...inherited } = process.env
  const env = { ...inherited, TERM: 'xterm', SHELL: '/bin/sh', ...extraEnv }
  const child = spawn('script', ['-qefc', command, '/dev/null'], { env })
  let output = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text
  })
  const ended = new Promise<number>((resolve) => child.on('close', (code) => resolve(code ?? 1)))
  const findTerminal = (): [tty: string, pid: number] => {
    const [, tty, pid] = /at (\S+) (\d+)/.exec(output) ?? []
    if (tty === undefined) throw new Error(`no terminal yet: ${output}`)
    return [tty, Number(pid)]
  }
  return {
    /** Everything that was written to the terminal. */
    output: () => output,
    /** The lines on the screen now, without colours. */
    lines: (): string[] =>
      output.slice(output.lastIndexOf(HOME)).replace(STYLES, '').split(/\r*\n/),
    type: (keys: string) => child.stdin.write(keys),
    resize: ({ columns, rows }: TerminalSize) =>
      execFileSync('stty', ['-F', findTerminal()[0], 'cols', `${columns}`, 'rows', `${rows}`]),
    kill: (signal: NodeJS.Signals) => process.kill(findTerminal()[1], signal),
    /** Resolves to the exit code. */
    ended,
    [Symbol.dispose]: () => child.kill('SIGKILL'),
  }
}
