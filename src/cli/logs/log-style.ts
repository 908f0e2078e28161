import type { Option } from 'commander'
import type { Style } from '../../lib/terminal/screen.ts'
import { option } from '../command.ts'

export type LogStyle = {
  /** Both are on unless they are false. */
  color?: boolean | undefined
  logPrefix?: boolean | undefined
  timestamps?: boolean | undefined
}

export const logStyleOptions = (): Option[] => [
  option('-t, --timestamps', 'print the time before each line'),
  option('--no-color', 'print no colours'),
  option('--no-log-prefix', 'do not print the source before each line'),
]

export const PREFIX_STYLES: readonly Style[] = ['cyan', 'yellow', 'green', 'magenta', 'blue']

export const unreadableWarning = (name: string): string =>
  `the logging driver of ${name} keeps no log to read`
