import { listOption, option } from '../command.ts'

/** The options that select a project, with the same names as in Compose. */
export const projectOptions = () => [
  listOption(
    '-f, --file <file>',
    'a Compose file, or - for stdin; later files override earlier ones (may be repeated)',
  ),
  option('-p, --project-name <name>', "the project's name; default: the name of its folder"),
  option(
    '--project-directory <folder>',
    'the folder of .env and of relative paths; default: that of the first file',
  ),
  listOption('--env-file <file>', 'variables for the file, in place of .env (may be repeated)'),
  listOption('--profile <name>', 'also the services of this profile (may be repeated)'),
]
