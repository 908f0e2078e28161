import { option } from '../command.ts'

export const withDataOption = () =>
  option(
    '--with-data',
    'for a host: also move the services that have volumes, as serfnode move does',
  )

export const sshLoginOptions = () => [
  option('--user <user>', 'the user to log in as').default('root'),
  option('--key <path>', 'a private key; default: the keys that ssh finds, or a password'),
  option('--accept-new', 'trust the host if its key is not known here yet'),
]
