import { homedir } from 'node:os'
import { openProject } from '../../spec/compose/open-project.ts'
import type { ComposeProject } from '../../spec/compose/project.ts'
import { createDiagnostics } from '../../spec/yaml/config-error.ts'
import { readTextFile } from '../../spec/yaml/read-file.ts'
import { CliError } from '../cli-error.ts'
import { type CommandContext, listOption, option } from '../command.ts'
import { warn } from '../output/screen.ts'

export type ProjectOptions = {
  file?: string[]
  projectName?: string
  envFile?: string[]
  profile?: string[]
}

/** The options that select a project, with the same names as in Compose. */
export const projectOptions = () => [
  listOption(
    '-f, --file <file>',
    'a Compose file; later files override earlier ones (may be repeated)',
  ),
  option('-p, --project-name <name>', "the project's name; default: the name of its folder"),
  listOption('--env-file <file>', 'variables for the file, in place of .env (may be repeated)'),
  listOption('--profile <name>', 'also the services of this profile (may be repeated)'),
]

const readIfExists = async (path: string): Promise<string | undefined> => {
  try {
    return await readTextFile(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined
    throw new CliError('failed', `read ${path}: ${code}`)
  }
}

/** Reads the selected project; undefined if there is no file. Throws errors and prints warnings. */
export const findProject = async (
  { file, projectName, envFile, profile }: ProjectOptions,
  { cwd, env, err }: Pick<CommandContext, 'cwd' | 'env' | 'err'>,
): Promise<ComposeProject | undefined> => {
  const diagnostics = createDiagnostics()
  const project = await openProject({
    folder: cwd,
    files: file,
    name: projectName,
    envFiles: envFile,
    profiles: profile,
    env,
    home: env['HOME'] ?? homedir(),
    readFile: readIfExists,
    diagnostics,
  })
  for (const warning of diagnostics.warnings()) {
    warn(err, warning)
  }
  diagnostics.throwIfAny()
  return project
}

/**
 * Like `findProject`, but throws CliError `usage` if there is no file. `command` is for the hint.
 */
export const requireProject = async (
  options: ProjectOptions,
  context: Pick<CommandContext, 'cwd' | 'env' | 'err'>,
  command: string,
): Promise<ComposeProject> => {
  const project = await findProject(options, context)
  if (project) return project
  throw new CliError('usage', 'no compose.yaml here or in a folder above', {
    hint: `name the file: serfnode ${command} -f FILE`,
  })
}
