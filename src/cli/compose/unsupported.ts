import type { Option } from 'commander'
import { CommandError } from '../../lib/command-error.ts'
import { option } from '../command.ts'

/** Flags of Compose in Commander's notation, such as `-w, --watch`, each with what to use instead. */
export type UnsupportedFlags = Readonly<Record<string, string>>

export const unsupportedError = (what: string, advice: string): CommandError =>
  new CommandError('usage', `${what} is not supported`, { hint: advice })

/** Hidden options that end the command as soon as they are parsed. */
export const refusingOptions = (flags: UnsupportedFlags): Option[] =>
  Object.entries(flags).map(([notation, advice]) => {
    const refused = option(notation, advice).hideHelp()
    return refused.argParser(() => {
      throw unsupportedError(refused.long ?? notation, advice)
    })
  })
