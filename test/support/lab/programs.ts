import { type ProcessOptions, type ProcessResult, tryRun } from '../../../scripts/setup/run.ts'
import { systemPath } from '../../../scripts/setup/system-path.ts'
import { LabError } from './errors.ts'

/** The variables of a shell on a host: none that lead Docker's client to another engine. */
export const hostEnv = (): Record<string, string | undefined> => ({
  PATH: systemPath(),
  DOCKER_HOST: 'unix:///var/run/docker.sock',
  DOCKER_CONTEXT: undefined,
  DOCKER_TLS_VERIFY: undefined,
})

/** Runs a program on this machine; anything but exit 0 is an error with what it wrote. */
export const runLocally = async (
  command: string,
  args: readonly string[],
  options: ProcessOptions = {},
): Promise<string> => {
  const env = { PATH: systemPath(), ...options.env }
  const ran = await tryRun(command, args, { ...options, env })
  return orThrow([command, ...args].join(' '), ran)
}

/** What a program printed, or an error in its own words. */
export const orThrow = (
  line: string,
  { code, stdout, stderr, timedOut }: ProcessResult,
): string => {
  if (code === 0) return stdout
  const how = timedOut ? 'not done in time' : `exit ${code}`
  const said = (stderr.trim() || stdout.trim()).split('\n').slice(-20).join('\n')
  throw new LabError('command_failed', `${line}: ${how}: ${said}`)
}
