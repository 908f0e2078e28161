// The flags that `up`, `create` and `scale` share, at the top level and in `serfnode compose`.
import type { Option } from 'commander'
import { MAX_REPLICAS } from '../../../spec/service/service-spec.ts'
import { CliError } from '../../cli-error.ts'
import { listOption, option } from '../../command.ts'
import { secondsOption } from '../../input/duration.ts'
import type { ProjectImageOptions } from '../project-images.ts'
import type { ProjectOptions } from '../project-options.ts'

export type UpOptions = ProjectOptions &
  ProjectImageOptions & {
    services: string[]
    /** False: a job that is deployed does not run again, unless it is named. */
    rerunsJobs?: boolean
    /** These three are on unless they are false. */
    deps?: boolean
    recreate?: boolean
    start?: boolean
    forceRecreate?: boolean
    alwaysRecreateDeps?: boolean
    renewAnonVolumes?: boolean
    /** Each is `SERVICE=NUMBER`. */
    scale?: string[]
    /** In seconds. */
    timeout?: number
    waitTimeout?: number
    dryRun?: boolean
    removeOrphans?: boolean
    /** Whether to offer the removal of orphans on a terminal. */
    asksAboutOrphans?: boolean
  }

export const parseScale = (text: string): [service: string, count: number] => {
  const [, service, count] = /^([^=]+)=(\d+)$/.exec(text) ?? []
  if (service !== undefined && Number(count) <= MAX_REPLICAS) return [service, Number(count)]
  throw new CliError(
    'usage',
    `${text}: expected SERVICE=NUMBER, such as web=3, with at most ${MAX_REPLICAS}`,
  )
}

export const imageOptions = (): Option[] => [
  option('--build', 'build the images, even if they exist'),
  option('--pull <policy>', 'when to pull images').choices([
    'always',
    'missing',
    'never',
    'build',
    'if_not_present',
  ]),
  option('--quiet-build', 'do not show the output of builds'),
  option('--quiet-pull', 'do not show the progress of pulls'),
]

export const createOptions = (): Option[] => [
  ...imageOptions(),
  option('--no-build', 'do not build images, even if they are missing'),
  option('--force-recreate', 'replace the containers, even if nothing has changed'),
  option('--no-recreate', 'keep existing containers, even if their service has changed'),
  listOption('--scale <service=number>', 'replicas, in place of the number in the file'),
  option('--remove-orphans', 'remove services that are no longer in the file'),
]

export const upOptions = (): Option[] => [
  ...createOptions(),
  option('--always-recreate-deps', 'replace the containers of the dependencies too'),
  option('--no-deps', 'do not start the dependencies of the named services'),
  option('--no-start', 'create the containers without starting them'),
  option('-V, --renew-anon-volumes', 'replace the containers, with empty anonymous volumes'),
  secondsOption('-t, --timeout <seconds>', 'how long a container may take to stop'),
  option('--dry-run', 'only show what would change'),
  option('--wait', 'return when the services are ready or healthy'),
  secondsOption('--wait-timeout <seconds>', 'fail if they are not ready by then'),
]

/** Throws CliError `usage` if a flag of `first` and one of `second` are both set. */
export const refuseCombination = (
  first: Readonly<Record<string, unknown>>,
  second: Readonly<Record<string, unknown>>,
): void => {
  const [one, other] = [first, second].map((flags) =>
    Object.keys(flags).find((flag) => flags[flag]),
  )
  if (one && other) throw new CliError('usage', `${one} cannot be combined with ${other}`)
}
