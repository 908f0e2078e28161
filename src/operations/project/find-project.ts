import { CommandError } from '../../lib/command-error.ts'
import { mute } from '../../lib/terminal/screen.ts'
import { findNameSetting } from '../../spec/compose/load/load-sources.ts'
import {
  type LoadedProject,
  openProject,
  type ProjectSelection,
} from '../../spec/compose/load/open-project.ts'
import { type ProjectContext, withProjectFiles } from './project-files.ts'
import { runEnvCommand } from './run-env-command.ts'
import { assertServicesExist } from './select-services.ts'
import { findShellFolder } from './shell-folder.ts'

export type ProjectOptions = {
  file?: string[]
  projectName?: string
  projectDirectory?: string
  envFile?: string[]
  profile?: string[]
}

/** The command-line options under the loader's names. */
export const toLoadOptions = (options: ProjectOptions) => ({
  files: options.file,
  name: options.projectName,
  projectDirectory: options.projectDirectory,
  envFiles: options.envFile,
  profiles: options.profile,
})

type ProjectRequest = ProjectSelection & {
  /** Runs `x-serfnode.env_command`. Only for a command that creates containers, and no dry run. */
  runsEnvCommand?: boolean
  neededKey?: readonly string[]
}

const readProject = (
  options: ProjectOptions,
  context: ProjectContext,
  { runsEnvCommand, ...selection }: ProjectRequest,
) =>
  withProjectFiles(context, (files) =>
    openProject({
      ...files,
      ...toLoadOptions(options),
      ...selection,
      runEnvCommand: runsEnvCommand ? (command) => runEnvCommand(command, context) : undefined,
    }),
  )

/** The path of the current folder from which the project is read. Behind a symlink it has two. */
export const chooseFolder = async (
  options: ProjectOptions,
  context: ProjectContext,
): Promise<string> => {
  const folder = await findShellFolder(context)
  if (folder === context.cwd) return folder
  const err = mute(context.err)
  const [link, target] = await Promise.all(
    [folder, context.cwd].map((cwd) =>
      // The problems of the chosen one are reported when it is read again.
      readProject(options, { ...context, cwd, err }, { skipsEnvFiles: true }).catch(
        () => undefined,
      ),
    ),
  )
  const { staysWithTarget } = await import('../migrations/linked-folder.ts')
  return (await staysWithTarget({ link, target }, context)) ? context.cwd : folder
}

/** Reads the selected project; undefined if there is no file. Throws errors and prints warnings. */
export const findProject = async (
  options: ProjectOptions,
  context: ProjectContext,
  selection: ProjectRequest = {},
): Promise<LoadedProject | undefined> => {
  const cwd = await chooseFolder(options, context)
  const project = await readProject(options, { ...context, cwd }, selection)
  if (project) assertServicesExist(project, selection.services ?? [])
  return project
}

/**
 * Like `findProject`, but throws CommandError `usage` if there is no file. `command` is for the hint.
 */
export const requireProject = async (
  options: ProjectOptions,
  context: ProjectContext,
  command: string,
  selection: ProjectRequest = {},
): Promise<LoadedProject> => {
  const project = await findProject(options, context, selection)
  if (project) return project
  throw noFileError(command)
}

/**
 * The project of a command that acts on existing containers, for which its name is enough: `-p`
 * without `-f` reads no file, and COMPOSE_PROJECT_NAME does not need one.
 */
export const resolveProject = async (
  options: ProjectOptions,
  context: ProjectContext,
  command: string,
  selection: ProjectRequest = {},
): Promise<{ name: string; project?: LoadedProject }> => {
  if (options.projectName && options.file === undefined) return { name: options.projectName }
  const project = await findProject(options, context, { skipsEnvFiles: true, ...selection })
  if (project) return { name: project.name, project }
  const name = await withProjectFiles(context, (files) =>
    findNameSetting({ ...files, ...toLoadOptions(options) }),
  )
  if (name) return { name }
  throw noFileError(command, ', or the project: -p NAME')
}

export const noFileError = (command: string, alternative = ''): CommandError =>
  new CommandError('usage', 'no compose.yaml here or in a folder above', {
    hint: `name the file: serfnode ${command} -f FILE${alternative}`,
  })
