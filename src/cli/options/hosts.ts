import { option } from '../command.ts'

export const withDataOption = () =>
  option(
    '--with-data',
    'for a host: also move its volumes, as serfnode move does, even of projects that are down',
  )

export const sshLoginOptions = () => [
  option('--user <user>', 'the user to log in as').default('root'),
  option('--key <path>', 'a private key; default: the keys that ssh finds, or a password'),
  option('--accept-new', 'trust the host if its key is not known here yet'),
]
