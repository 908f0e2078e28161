import { type ProcessOptions, type ProcessResult, tryRun } from '../../../scripts/setup/run.ts'
import { systemPath } from '../../../scripts/setup/system-path.ts'
import { LabError } from './errors.ts'

/** The environment of a shell on a host, without variables that would point docker at another engine. */
export const hostEnv = (): Record<string, string | undefined> => ({
  PATH: systemPath(),
  DOCKER_HOST: 'unix:///var/run/docker.sock',
  DOCKER_CONTEXT: undefined,
  DOCKER_TLS_VERIFY: undefined,
})

/** Runs a program on this machine. A non-zero exit code is an error with its output. */
export const runLocally = async (
  command: string,
  args: readonly string[],
  options: ProcessOptions = {},
): Promise<string> => {
  const env = { PATH: systemPath(), ...options.env }
  const result = await tryRun(command, args, { ...options, env })
  return orThrow([command, ...args].join(' '), result)
}

/** Returns a program's stdout, or throws with its last lines if it failed. */
export const orThrow = (
  line: string,
  { code, stdout, stderr, timedOut }: ProcessResult,
): string => {
  if (code === 0) return stdout
  const reason = timedOut ? 'timed out' : `exit ${code}`
  const output = (stderr.trim() || stdout.trim()).split('\n').slice(-20).join('\n')
  throw new LabError('command_failed', `${line}: ${reason}: ${output}`)
}
