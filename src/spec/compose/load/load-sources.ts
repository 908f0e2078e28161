import { createDiagnostics } from '../../yaml/config-error.ts'
import { NOT_FROM_COMMAND, trackCommandVariables } from './command-variables.ts'
import {
  envCommandError,
  findEnvCommandNode,
  type RunEnvCommand,
  toEnvCommand,
} from './env-command.ts'
import { createFileReader, type ReadFile } from './file-reader.ts'
import type { LoadContext } from './load-context.ts'
import { loadFiles } from './load-files.ts'
import { type LocateOptions, locateProject, type ProjectLocation } from './locate-project.ts'
import { findProjectName } from './project-name.ts'
import type { SourceNode } from './source-node.ts'

export type SourceOptions = LocateOptions & {
  /** The value of `-p`. */
  name?: string | undefined
  readFile: ReadFile
  /** Without it, `env_command` is not run, and unset variables get placeholders. */
  runEnvCommand?: RunEnvCommand | undefined
} & Pick<LoadContext, 'neededKey'>

/** The files of a project, merged but not yet validated. */
export type ProjectSources = ProjectLocation & {
  name: string
  root: SourceNode
  context: LoadContext
}

/**
 * Undefined if there is no Compose file. With `isRaw`, variables stay as they are written.
 * @throws ConfigError if `env_command` is to be run, and it fails or the files cannot be loaded.
 */
export const loadSources = async (
  { neededKey, ...options }: SourceOptions,
  { isRaw = false } = {},
): Promise<ProjectSources | undefined> => {
  const common = { ...options, isRaw, read: createFileReader(options.readFile) }
  // The command decides how the variables are read, so a first reading only looks for it.
  const silent = createDiagnostics()
  const probe = { ...common, ...trackCommandVariables(silent, undefined) }
  const before = (await mentionsEnvCommand(probe)) ? await readSources(probe) : undefined
  const node = before && findEnvCommandNode(before.root)
  const withPlaceholders = { ...common, ...trackCommandVariables(options.diagnostics, undefined) }
  if (!before || !node) return readSources(neededKey ? { ...withPlaceholders, neededKey } : common)
  if (!options.runEnvCommand) return readSources(withPlaceholders)
  silent.throwIfAny()
  const output = await options.runEnvCommand(toEnvCommand(node, before.directory))
  const shell = Object.entries(options.env).filter(([, value]) => value !== undefined)
  const env = { ...output, ...Object.fromEntries(shell) }
  const { variables } = await locateProject({ ...probe, env })
  const { variables: earlier } = await locateProject(probe)
  // These include what `.env` makes from the output.
  const supplied = Object.keys(variables).filter((name) => variables[name] !== earlier[name])
  const isSetting = (name: string): boolean => name.startsWith('COMPOSE_')
  if (Object.keys(output).some(isSetting) || supplied.some(isSetting))
    throw envCommandError(node.at, `its output sets a COMPOSE_ variable; ${NOT_FROM_COMMAND}`)
  const tracked = trackCommandVariables(options.diagnostics, new Set(supplied))
  return readSources({ ...common, env, ...tracked })
}

type ReadOptions = SourceOptions & Pick<LoadContext, 'read' | 'isRaw' | 'commandVariables'>

/** Spares other projects the second reading. */
const mentionsEnvCommand = async (options: ReadOptions): Promise<boolean> => {
  const { files } = await locateProject({ ...options, diagnostics: createDiagnostics() })
  const results = await Promise.all(files.map(options.read))
  return results.some((result) => result.type === 'text' && result.text.includes('env_command'))
}

const readSources = async (options: ReadOptions): Promise<ProjectSources | undefined> => {
  const { home, diagnostics, read, isRaw, commandVariables, neededKey } = options
  // The needed key may use any line of `.env`.
  const location = await locateProject(
    neededKey ? { ...options, commandVariables: undefined } : options,
  )
  const { files, directory } = location
  if (files.length === 0) return undefined
  const unnamed = {
    directory,
    variables: location.variables,
    isRaw,
    home,
    relativePaths: new Set<string>(),
    read,
    diagnostics,
    commandVariables,
    neededKey,
  }
  const name = await findProjectName(options.name, files, unnamed)
  const variables = { ...location.variables, COMPOSE_PROJECT_NAME: name }
  const context = { ...unnamed, variables }
  return { ...location, variables, name, context, root: await loadFiles(files, context) }
}

/** The value of COMPOSE_PROJECT_NAME, which can name a project that has no file any more. */
export const findNameSetting = async (options: SourceOptions): Promise<string | undefined> => {
  const read = createFileReader(options.readFile)
  return (await locateProject({ ...options, read })).variables['COMPOSE_PROJECT_NAME']
}
