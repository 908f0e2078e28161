import type { Option } from 'commander'
import { type Command, type CommandContext, defineCommand } from '../command.ts'
import { applyGlobalOptions, type ComposeOptions, globalOptions } from './global-options.ts'
import { refusingOptions, type UnsupportedFlags } from './unsupported.ts'

type ComposeCommand<Options> = Pick<
  Command,
  'summary' | 'description' | 'arguments' | 'options' | 'flagAliases' | 'examples' | 'passThrough'
> & {
  unsupported?: UnsupportedFlags
  run(options: Options & ComposeOptions, context: CommandContext): Promise<number | undefined>
}

/** The global options that `own` leaves free: in `logs -f`, only `--file` names a file. */
const remainingGlobalOptions = (own: readonly Option[]): Option[] =>
  globalOptions()
    .filter(({ long }) => !own.some((taken) => taken.long === long))
    .map((global) => {
      if (own.some(({ short }) => short === global.short)) delete global.short
      return global.hideHelp()
    })

/** Defines a command of `serfnode compose`, which also takes the global options. */
export const defineComposeCommand = <Options>({
  unsupported = {},
  run,
  ...command
}: ComposeCommand<Options>): Command => {
  const own = [...command.options, ...refusingOptions(unsupported)]
  return defineCommand<Options & ComposeOptions>({
    ...command,
    options: [...own, ...remainingGlobalOptions(own)],
    runsIn: 'anywhere',
    run: (options, context) => run(options, applyGlobalOptions(options, context)),
  })
}
