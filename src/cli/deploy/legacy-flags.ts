import { CliError } from '../cli-error.ts'

const DEEDS = ['--deploy', '--stop', '--docker']
const OTHERS = ['--ip', '--user', '--key', '--peer']

/**
 * The command line of an image in 2015's words, `--deploy --ip HOST`, as the command `deploy`; any
 * other stays as it is. Throws CliError `usage` when it says everything but what to do.
 */
export const translateLegacyFlags = (argv: readonly string[]): readonly string[] => {
  const [first = ''] = argv
  if (![...DEEDS, ...OTHERS].includes(first.replace(/=.*$/s, ''))) return argv
  if (argv.some((word) => DEEDS.includes(word))) return ['deploy', ...argv]
  throw new CliError('usage', 'expected one of --deploy, --stop or --docker')
}
