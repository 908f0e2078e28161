import { CommandError } from '../../lib/command-error.ts'

const ACTION_FLAGS = ['--deploy', '--stop', '--docker']
const OPTION_FLAGS = ['--ip', '--user', '--key', '--peer']

/**
 * Translates the flags of Serfnode 2015, such as `--deploy --ip HOST`, to the `deploy` command.
 * Other command lines are unchanged. Throws CommandError `usage` if the flags name no action.
 */
export const translateLegacyFlags = (argv: readonly string[]): readonly string[] => {
  const [first = ''] = argv
  if (![...ACTION_FLAGS, ...OPTION_FLAGS].includes(first.replace(/=.*$/s, ''))) return argv
  if (argv.some((word) => ACTION_FLAGS.includes(word))) return ['deploy', ...argv]
  throw new CommandError('usage', 'expected one of --deploy, --stop or --docker')
}
