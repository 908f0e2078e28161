import { resolve } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import { readFileIfExists } from '../../lib/files.ts'
import { parseDotEnv } from '../../spec/compose/load/env-files.ts'
import { createDiagnostics } from '../../spec/yaml/config-error.ts'

export type EnvironmentFlags = { env?: string[]; envFromFile?: string[] }

/**
 * The variables of `--env` and `--env-from-file`. The flags win, then the earlier file. A name
 * without a value takes it from `variables`, or is left out.
 */
export const readEnvironment = async (
  { env = [], envFromFile = [] }: EnvironmentFlags,
  variables: Readonly<Record<string, string | undefined>>,
  cwd: string,
): Promise<Record<string, string>> => {
  const values = new Map<string, string>()
  for (const text of env) {
    const [name = '', ...rest] = text.split('=')
    const value = rest.length > 0 ? rest.join('=') : variables[name]
    if (name === '') throw new CommandError('usage', '--env: expected NAME=VALUE or NAME')
    if (typeof value === 'string') values.set(name, value)
  }
  for (const file of envFromFile) {
    const text = await readFileIfExists(resolve(cwd, file))
    if (text === undefined)
      throw new CommandError('usage', `--env-from-file: there is no file ${file}`)
    const diagnostics = createDiagnostics()
    const lines = parseDotEnv(file, text, {
      lookup: (name) => values.get(name),
      diagnostics,
    })
    diagnostics.throwIfAny()
    for (const [name, value] of lines) if (!values.has(name)) values.set(name, value)
  }
  return Object.fromEntries(values)
}
