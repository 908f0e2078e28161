import { InvalidArgumentError, type Option } from 'commander'
import { listOption, option } from '../command.ts'

const parseIndex = (text: string): number => {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('expected the number of a replica, from 1.')
}

export const indexOption = (): Option =>
  option('--index <number>', 'the number of the replica').argParser(parseIndex)

export const execOptions = (): Option[] => [
  option('-d, --detach', 'start the command and return'),
  listOption('-e, --env <variable>', 'set NAME=VALUE, or pass on NAME (may be repeated)'),
  indexOption(),
  option('-i, --interactive', 'pass on stdin, which is the default'),
  option('--no-interactive', 'do not pass on stdin'),
  option('-t, --tty', 'allocate a TTY if this is a terminal, which is the default'),
  option('-T, --no-tty', 'do not allocate a TTY'),
  option('--no-TTY', 'an older spelling of --no-tty').hideHelp(),
  option('--privileged', 'give the command all capabilities'),
  option('-u, --user <user>', 'run it as this user'),
  option('-w, --workdir <dir>', 'run it in this folder'),
]
