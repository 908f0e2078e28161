import { spawn } from 'node:child_process'
import { ROOT } from './docs.ts'
import { eventually } from './eventually.ts'

/** A running program, with its output so far. */
export type RunningProgram = {
  output: () => string
  type: (keys: string) => void
  kill: () => void
  /** Resolves to the exit code. */
  ended: Promise<number>
}

export const startProgram = (
  command: string,
  args: string[],
  env: Record<string, string> = {},
): RunningProgram => {
  const options = { cwd: ROOT, env: { ...process.env, ...env } }
  const child = spawn(command, args, { ...options, stdio: ['pipe', 'pipe', 'pipe'] })
  let text = ''
  for (const out of [child.stdout, child.stderr]) {
    out.setEncoding('utf8').on('data', (part: string) => {
      text += part
    })
  }
  const ended = new Promise<number>((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (code) => resolve(code ?? 1))
  })
  return {
    output: () => text,
    type: (keys) => child.stdin.write(keys),
    kill: () => child.kill(),
    ended,
  }
}

/** Runs a shell command on its own pseudo-terminal. */
export const atTerminal = (line: string, env: Record<string, string> = {}): RunningProgram =>
  startProgram('script', ['-qfec', line, '/dev/null'], env)

export const untilPrinted = (program: RunningProgram, pattern: RegExp): Promise<void> =>
  eventually(() => {
    if (!pattern.test(program.output()))
      throw new Error(`the output does not match ${pattern}:\n${program.output()}`)
  })
