import { dirname, join, resolve } from 'node:path'
import type { Diagnostics } from '../yaml/config-error.ts'
import type { VariableLookup } from './interpolate.ts'
import { type ComposeProject, readComposeProject } from './project.ts'
import { parseComposeEnvFile } from './service-environment.ts'

type OpenProjectOptions = {
  /** The directory in which the search for Compose files starts. */
  folder: string
  /** The values of `-f`, `-p`, `--env-file` and `--profile`. */
  files?: readonly string[] | undefined
  name?: string | undefined
  envFiles?: readonly string[] | undefined
  profiles?: readonly string[] | undefined
  env: Readonly<Record<string, string | undefined>>
  home: string
  /** Resolves to undefined if the file does not exist. */
  readFile(path: string): Promise<string | undefined>
  diagnostics: Diagnostics
}

const DEFAULT_FILE_NAMES = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yml',
  'docker-compose.yaml',
]

/**
 * Finds and reads the project as `docker compose` would. Undefined if there is no Compose file here
 * or above.
 */
export const openProject = async (
  options: OpenProjectOptions,
): Promise<ComposeProject | undefined> => {
  const { folder, env, home, readFile, diagnostics } = options
  const fromEnv: VariableLookup = (name) => env[name]
  const requested =
    options.files ?? splitList(env['COMPOSE_FILE'], env['COMPOSE_PATH_SEPARATOR'] ?? ':')
  const files = requested
    ? requested.map((file) => resolve(folder, file))
    : await findFiles(options)
  const [first] = files
  if (first === undefined) return undefined
  const fromFiles = new Map<string, string | null>()
  for (const file of options.envFiles ?? [join(dirname(first), '.env')]) {
    const path = resolve(folder, file)
    const text = await readFile(path)
    if (text === undefined) {
      if (options.envFiles) diagnostics.problem({ file: path, message: 'no such file' })
      continue
    }
    for (const [name, value] of parseComposeEnvFile(path, text, { lookup: fromEnv, diagnostics })) {
      fromFiles.set(name, value)
    }
  }
  const lookup: VariableLookup = (name) => fromEnv(name) ?? fromFiles.get(name) ?? undefined
  const name = options.name ?? (lookup('COMPOSE_PROJECT_NAME') || undefined)
  return readComposeProject({
    files,
    ...(name !== undefined && { name }),
    profiles: [...(options.profiles ?? []), ...(splitList(lookup('COMPOSE_PROFILES'), ',') ?? [])],
    lookup,
    readFile,
    home,
    diagnostics,
  })
}

const splitList = (text: string | undefined, separator: string): string[] | undefined =>
  text ? text.split(separator).map((item) => item.trim()) : undefined

/**
 * The Compose file in this directory or its nearest ancestor, followed by its override file if
 * there is one.
 */
const findFiles = async ({
  folder,
  readFile,
}: Pick<OpenProjectOptions, 'folder' | 'readFile'>): Promise<string[]> => {
  for (let directory = resolve(folder); ; directory = dirname(directory)) {
    for (const name of DEFAULT_FILE_NAMES) {
      const file = join(directory, name)
      if ((await readFile(file)) === undefined) continue
      const [base] = name.split('.')
      const overrides = ['yml', 'yaml'].map((extension) =>
        join(directory, `${base}.override.${extension}`),
      )
      for (const override of overrides)
        if ((await readFile(override)) !== undefined) return [file, override]
      return [file]
    }
    if (directory === dirname(directory)) return []
  }
}
