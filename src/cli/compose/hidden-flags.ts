// The global flags that Compose accepts before a command, and leaves out of its help.

import type { Option } from 'commander'
import { CommandError } from '../../lib/command-error.ts'
import { option } from '../command.ts'

/** `--insecure-registry` is only for Compose files in a registry, which Serfnode does not read. */
const IGNORED = ['--verbose', '--insecure-registry']
const SUCCESSORS: Record<string, string> = {
  '--no-ansi': '--ansi=never',
  '--workdir': '--project-directory',
}

export const hiddenOptions = (): Option[] =>
  ['--verbose', '--insecure-registry <host>', '--no-ansi', '--workdir <folder>'].map((flags) =>
    option(flags, ''),
  )

const nameOf = (flag: string): string => flag.replace(/=.*/s, '')

/** Takes flags in their long form, as one word each. Throws CommandError `usage`. */
export const replaceHiddenFlags = (flags: readonly string[]): string[] =>
  flags.flatMap((flag) => {
    const name = nameOf(flag)
    const successor = SUCCESSORS[name]
    if (!successor) return IGNORED.includes(name) ? [] : flag
    if (flags.map(nameOf).includes(nameOf(successor)))
      throw new CommandError('usage', `${name} is an older spelling of ${successor}: give one`)
    return successor + flag.slice(name.length)
  })
