import { join } from 'node:path'
import { toVariableState, type VariableLookup, type VariableState } from '../interpolate.ts'
import { type EnvFileOptions, parseDotEnv } from './env-files.ts'
import type { FileReader } from './file-reader.ts'

/** The variables of a project: those of the shell, and below them those of its env files. */
export type Variables = Readonly<Record<string, string>>

type EnvFileContext = Omit<EnvFileOptions, 'lookup'> & { read: FileReader }

export const lookUpIn =
  (variables: Variables): VariableLookup =>
  (name) =>
    Object.hasOwn(variables, name) ? variables[name] : undefined

/** Notes in `seen` the state of each variable that is looked up. */
export const recordLookups =
  (lookup: VariableLookup, seen: Map<string, VariableState>): VariableLookup =>
  (name) => {
    const value = lookup(name)
    seen.set(name, toVariableState(value))
    return value
  }

/** Whether a setting such as `COMPOSE_REMOVE_ORPHANS` is switched on. */
export const isSettingOn = (variables: Variables, name: string): boolean =>
  /^(?:1|t|true|y)$/i.test(variables[name]?.trim() ?? '')

/** Adds the variables of env files. A later file overrides an earlier one, but not `variables`. */
export const withEnvFiles = async (
  variables: Variables,
  files: readonly string[],
  { read, diagnostics, inputs, commandVariables }: EnvFileContext,
): Promise<Variables> => {
  const added = new Map<string, string>()
  const options = { lookup: lookUpIn(variables), diagnostics, inputs, commandVariables }
  for (const file of files) {
    const result = await read(file)
    if (result.type !== 'text') diagnostics.problem({ file, message: result.problem })
    else for (const entry of parseDotEnv(file, result.text, options, added)) added.set(...entry)
  }
  return { ...Object.fromEntries(added), ...variables }
}

/** Adds the variables of the `.env` in `directory`. A folder of that name is often Python's. */
export const withDotEnv = async (
  variables: Variables,
  directory: string,
  context: EnvFileContext,
): Promise<Variables> => {
  const file = join(directory, '.env')
  const { type } = await context.read(file)
  return type === 'absent' || type === 'folder'
    ? variables
    : withEnvFiles(variables, [file], context)
}
