import { spawn } from 'node:child_process'
import {
  type EnvCommand,
  envCommandError,
  parseCommandOutput,
} from '../../spec/compose/load/env-command.ts'
import type { Variables } from '../../spec/compose/load/project-variables.ts'
import { MAX_FILE_BYTES } from '../../spec/yaml/read-file.ts'
import type { ProjectContext } from './project-files.ts'

type RunContext = Pick<ProjectContext, 'env' | 'err' | 'stdin' | 'signal'>

/** Long enough to unlock a password manager. */
const TIMEOUT_MS = 300_000
/** To mask `1` or `web` would garble every message, and show the value by its gaps. */
const MIN_MASKED_LENGTH = 6

/** Runs the command on this machine. From then on, `context.err` masks the values of its output. */
export const runEnvCommand = async (
  command: EnvCommand,
  context: RunContext,
  timeoutMs = TIMEOUT_MS,
): Promise<Variables> => {
  const { err, env } = context
  // Its arguments may have a token in them.
  const notice = `running ${command.words[0]}, the env_command of ${command.at.file}`
  if (!err.hidesProgress) err.line(notice)
  const output = await captureOutput(command, context, timeoutMs)
  const variables = parseCommandOutput(output, command, env as Variables)
  const lines = Object.values(variables).flatMap((value) => value.split('\n'))
  err.mask?.(lines.filter((line) => line.length >= MIN_MASKED_LENGTH))
  return variables
}

const captureOutput = (
  { words: [program = '', ...args], directory, at }: EnvCommand,
  { env, stdin, signal }: RunContext,
  timeoutMs: number,
): Promise<string> =>
  new Promise((resolve, reject) => {
    // A terminal is for its prompts. Other input belongs to us, as in `compose run db < dump.sql`.
    const input = stdin.isTTY ? 'inherit' : 'ignore'
    const child = spawn(program, args, {
      cwd: directory,
      env,
      signal,
      stdio: [input, 'pipe', 'inherit'],
    })
    const fail = (problem: string): void => {
      clearTimeout(timer)
      child.kill()
      child.stdout.destroy()
      reject(envCommandError(at, `${program} ${problem}; nothing was changed`))
    }
    const timer = setTimeout(() => fail(`did not end within ${timeoutMs / 1000} s`), timeoutMs)
    let output = Buffer.alloc(0)
    child.stdout.on('data', (chunk: Buffer) => {
      output = Buffer.concat([output, chunk])
      if (output.length > MAX_FILE_BYTES) fail('printed more than 1 MiB')
    })
    child.on('error', ({ code }: NodeJS.ErrnoException) =>
      fail(code === 'ENOENT' ? 'is not installed on this machine' : `cannot be run: ${code}`),
    )
    child.on('close', (code, killedBy) => {
      if (code !== 0) return fail(killedBy ? `was ended by ${killedBy}` : `exited with ${code}`)
      clearTimeout(timer)
      resolve(output.toString())
    })
  })
