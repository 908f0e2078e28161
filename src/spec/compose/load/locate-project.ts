// Finds a project's files, directory and variables. Each depends on the others: a `.env` can name
// the files with COMPOSE_FILE, and the files' directory can have a `.env` of its own.

import { basename, dirname, join, resolve } from 'node:path'
import type { Diagnostics } from '../../yaml/config-error.ts'
import type { CommandVariables } from './command-variables.ts'
import type { VariableInputs } from './env-files.ts'
import type { FileReader } from './file-reader.ts'
import { isRemoteFile, REMOTE_FILE, resolveFile } from './load-context.ts'
import { isSettingOn, type Variables, withDotEnv, withEnvFiles } from './project-variables.ts'

/** The name of the file that is read from standard input. */
export const STDIN_FILE = '-'

export type LocateOptions = {
  /** The current directory. */
  folder: string
  /** The values of `-f`, `--env-file` and `--project-directory`. */
  files?: readonly string[] | undefined
  envFiles?: readonly string[] | undefined
  projectDirectory?: string | undefined
  env: Readonly<Record<string, string | undefined>>
  home: string
  diagnostics: Diagnostics
}

type LocateContext = LocateOptions & {
  read: FileReader
  commandVariables?: CommandVariables | undefined
}

export type ProjectLocation = {
  /** Absolute paths, or `STDIN_FILE`. Empty if no Compose file was found. */
  files: readonly string[]
  directory: string
  /** The files that were read in place of `.env`. */
  envFiles: readonly string[]
  variables: Variables
  variableInputs: VariableInputs
}

export const COMPOSE_FILE_NAMES = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yml',
  'docker-compose.yaml',
]
const OVERRIDE_FILE_NAMES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
]

export const locateProject = async (options: LocateContext): Promise<ProjectLocation> => {
  const context = { ...options, inputs: new Map() }
  const { folder, home, projectDirectory } = context
  const shell = shellVariables(context)
  const envFiles = (context.envFiles ?? splitList(shell['COMPOSE_ENV_FILES'], ',')).map((file) =>
    resolveFile(file, folder, home),
  )
  const directoryOf = (files: readonly string[]): string => {
    const first = files.find((file) => file !== STDIN_FILE)
    return resolve(folder, projectDirectory || dirname(first ?? '.'))
  }
  const addVariables = async (variables: Variables, directory: string): Promise<Variables> => {
    if (envFiles.length > 0) return withEnvFiles(variables, envFiles, context)
    return withDefaultEnvFile(variables, directory, context)
  }
  const start = directoryOf(context.files ?? [])
  const early = await addVariables(shell, start)
  const requested =
    context.files ?? splitList(early['COMPOSE_FILE'], early['COMPOSE_PATH_SEPARATOR'] || ':')
  const files =
    requested.length > 0 ? resolveFiles(requested, context) : await searchUpwards(start, context)
  const directory = directoryOf(files)
  const isComplete = directory === start || envFiles.length > 0
  const variables = isComplete ? early : await addVariables(early, directory)
  if (isSettingOn(variables, 'COMPOSE_COMPATIBILITY')) {
    const message = 'has no effect: container names keep their hyphens'
    context.diagnostics.warning({ file: 'COMPOSE_COMPATIBILITY', message })
  }
  return { files, directory, envFiles, variables, variableInputs: context.inputs }
}

const shellVariables = ({ env, folder }: LocateContext): Variables => ({
  PWD: folder,
  ...Object.fromEntries(
    Object.entries(env).filter((entry): entry is [string, string] => entry[1] !== undefined),
  ),
})

/** A `.env` that switches itself off still supplies Compose's own settings. */
const withDefaultEnvFile = async (
  variables: Variables,
  directory: string,
  context: LocateContext,
): Promise<Variables> => {
  if (isSettingOn(variables, 'COMPOSE_DISABLE_ENV_FILE')) return variables
  const all = await withDotEnv(variables, directory, context)
  if (all['COMPOSE_ENV_FILES'] !== variables['COMPOSE_ENV_FILES']) {
    const message = 'COMPOSE_ENV_FILES has no effect here; set it in the shell, or use --env-file'
    context.diagnostics.warning({ file: join(directory, '.env'), message })
  }
  if (!isSettingOn(all, 'COMPOSE_DISABLE_ENV_FILE')) return all
  const settings = Object.entries(all).filter(([name]) => name.startsWith('COMPOSE_'))
  return { ...Object.fromEntries(settings), ...variables }
}

export const splitList = (text: string | undefined, separator: string): string[] =>
  (text ?? '').split(separator).flatMap((item) => item.trim() || [])

const resolveFiles = (files: readonly string[], { folder, diagnostics }: LocateContext): string[] =>
  files.flatMap((file) => {
    if (!isRemoteFile(file)) return file === STDIN_FILE ? file : resolve(folder, file)
    // The address may have a password in it.
    diagnostics.problem({ file: file.replace(/(?<=\/\/)[^/]*@/, ''), message: REMOTE_FILE })
    return []
  })

/** The Compose file in `directory` or its nearest ancestor, and the override file beside it. */
const searchUpwards = async (directory: string, context: LocateContext): Promise<string[]> => {
  const base = await findFirst(directory, COMPOSE_FILE_NAMES, context)
  if (base.length > 0)
    return [...base, ...(await findFirst(directory, OVERRIDE_FILE_NAMES, context))]
  return directory === dirname(directory) ? [] : searchUpwards(dirname(directory), context)
}

const findFirst = async (
  directory: string,
  names: readonly string[],
  { read, diagnostics }: LocateContext,
): Promise<string[]> => {
  const found: string[] = []
  for (const file of names.map((name) => join(directory, name)))
    if ((await read(file)).type !== 'absent') found.push(file)
  const [first = '', ...others] = found
  for (const file of others)
    diagnostics.warning({ file, message: `ignored, because there is also ${basename(first)}` })
  return found.slice(0, 1)
}
