import type { Option } from 'commander'
import { listOption, option } from '../command.ts'
import { secondsOption } from '../input/duration.ts'
import { allowOutageOption } from './lifecycle.ts'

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

export const allowEmptyOption = (): Option =>
  listOption('--allow-empty <variables>', 'deploy although these have lost their values')

/** These commands have no question that it would answer. */
export const idleYesOption = (): Option => option('-y, --yes', 'has no effect').hideHelp()

export const createOptions = (): Option[] => [
  ...imageOptions(),
  option('--no-build', 'do not build images, even if they are missing'),
  option('--force-recreate', 'replace the containers, even if nothing has changed'),
  option('--no-recreate', 'keep existing containers, even if their service has changed'),
  listOption('--scale <service=number>', 'replicas, in place of the number in the file'),
  option('--remove-orphans', 'remove services that are no longer in the file'),
  allowEmptyOption(),
  option('--allow-new-folders', 'give a service a new folder in place of one with its data'),
  option('--allow-new-volumes', 'give a service an empty volume in place of its data'),
]

export const upOptions = (): Option[] => [
  ...createOptions(),
  option('--always-recreate-deps', 'replace the containers of the dependencies too'),
  option('--no-deps', 'do not start the dependencies of the named services'),
  option('--no-start', 'create the containers without starting them'),
  option('-V, --renew-anon-volumes', 'replace the containers, with empty anonymous volumes'),
  secondsOption('-t, --timeout <seconds>', 'how long a container may take to stop'),
  allowOutageOption(),
  option('--take-over', 'replace the containers of Docker Compose, and keep all their volumes'),
  option('--dry-run', 'only show what would change'),
  option('--wait', 'return when the services are ready or healthy'),
  secondsOption('--wait-timeout <seconds>', 'fail if they are not ready by then'),
]
