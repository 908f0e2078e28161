import type { Option } from 'commander'
import type { ProjectOptions } from '../../operations/project/find-project.ts'
import { argument, option } from '../command.ts'
import type { UnsupportedFlags } from '../compose/unsupported.ts'
import type { ModelFormat } from './format-model.ts'

export type ConfigOptions = ProjectOptions & {
  names: string[]
  format?: ModelFormat
  output?: string
  quiet?: boolean
  interpolate: boolean
  envResolution: boolean
  services?: boolean
  volumes?: boolean
  networks?: boolean
  profiles?: boolean
  images?: boolean
  hash?: string
  variables?: boolean
  environment?: boolean
}

export const CONFIG_DESCRIPTION =
  'Reads a Compose file as Compose does and prints the result: variables, override files, `extends` and `include` are resolved, and each value is in its long form. It refuses a file that `up` would refuse. Problems are reported as FILE:LINE:COLUMN: MESSAGE. Without --file, reads the compose.yaml in this folder or the nearest parent.'

export const configArguments = () => [
  argument('[names...]', 'only these services and their dependencies'),
]

export const configOptions = (): Option[] => [
  option('--format <format>', 'the format of the output').choices(['yaml', 'json']),
  option('-o, --output <file>', 'write to this file instead of stdout'),
  option('-q, --quiet', 'only check the file'),
  option('--no-interpolate', 'only merge the files: leave variables and short forms as written'),
  option('--no-env-resolution', 'leave `env_file` unread'),
  option('--services', 'list the services'),
  option('--volumes', 'list the volumes'),
  option('--networks', 'list the networks'),
  option('--profiles', 'list the profiles'),
  option('--images', 'list the images'),
  option(
    '--hash <services>',
    "list a hash of each service's settings, to compare with an earlier one; * for all services",
  ),
  option('--variables', 'list the variables that the file uses, with their defaults'),
  option('--environment', 'list the variables that are set, with their values'),
]

const ONLY_READS = 'it only reads files, so use: docker compose config'

export const UNSUPPORTED_CONFIG_FLAGS: UnsupportedFlags = {
  '--lock-image-digests': ONLY_READS,
  '--models': 'Serfnode runs no models; run a model server as a service',
  '--no-consistency': 'to merge files without checking them use: --no-interpolate',
  '--no-normalize': 'to merge files and keep their short forms use: --no-interpolate',
  '--no-path-resolution': ONLY_READS,
  '--resolve-image-digests': ONLY_READS,
}
