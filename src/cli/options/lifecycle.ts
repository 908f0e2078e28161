import type { Option } from 'commander'
import { option } from '../command.ts'
import { secondsOption } from '../input/duration.ts'

export const stopTimeoutOption = (): Option =>
  secondsOption(
    '-t, --timeout <seconds>',
    'how long a container may take to stop; default: its stop_grace_period',
  )

export const allowOutageOption = (): Option =>
  option('--allow-outage', 'stop a member even if its service needs it')

export const noDepsOption = (): Option =>
  option('--no-deps', 'not the services that depend on these with `restart: true`')

export const waitOptions = (): Option[] => [
  option('--wait', 'wait until they are ready'),
  secondsOption('--wait-timeout <seconds>', 'fail if that takes longer'),
]
