import { dirname, join, resolve } from 'node:path'
import type { Diagnostics } from '../yaml/config-error.ts'
import type { VariableLookup } from './interpolate.ts'
import { type ComposeProject, readComposeProject } from './project.ts'
import { parseComposeEnvFile } from './service-environment.ts'

export type OpenProjectOptions = {
  /** Where the search for the files begins. */
  folder: string
  /** As given with `-f`, `-p`, `--env-file` and `--profile`. */
  files?: readonly string[] | undefined
  name?: string | undefined
  envFiles?: readonly string[] | undefined
  profiles?: readonly string[] | undefined
  env: Readonly<Record<string, string | undefined>>
  home: string
  /** Undefined: there is no such file. */
  readFile(path: string): Promise<string | undefined>
  findings: Diagnostics
}

const NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']

/** The project that a person means in this folder; undefined: there is none here or above. */
export const openProject = async (
  options: OpenProjectOptions,
): Promise<ComposeProject | undefined> => {
  const { folder, env, home, readFile, findings } = options
  const own: VariableLookup = (name) => env[name]
  const given = options.files ?? listIn(env['COMPOSE_FILE'], env['COMPOSE_PATH_SEPARATOR'] ?? ':')
  const found = given ? given.map((file) => resolve(folder, file)) : await findFiles(options)
  const [first] = found
  if (first === undefined) return undefined
  const fromFiles = new Map<string, string | null>()
  for (const file of options.envFiles ?? [join(dirname(first), '.env')]) {
    const path = resolve(folder, file)
    const text = await readFile(path)
    if (text === undefined) {
      if (options.envFiles) findings.problem({ file: path, message: 'no such file' })
      continue
    }
    for (const [name, value] of parseComposeEnvFile(path, text, { lookup: own, findings })) {
      fromFiles.set(name, value)
    }
  }
  const lookup: VariableLookup = (name) => own(name) ?? fromFiles.get(name) ?? undefined
  const name = options.name ?? (lookup('COMPOSE_PROJECT_NAME') || undefined)
  return readComposeProject({
    files: found,
    ...(name !== undefined && { name }),
    profiles: [...(options.profiles ?? []), ...(listIn(lookup('COMPOSE_PROFILES'), ',') ?? [])],
    lookup,
    readFile,
    home,
    findings,
  })
}

const listIn = (text: string | undefined, separator: string): string[] | undefined =>
  text ? text.split(separator).map((one) => one.trim()) : undefined

/** The file of this folder or the nearest one above, and the one that is meant to go on top of it. */
const findFiles = async ({
  folder,
  readFile,
}: Pick<OpenProjectOptions, 'folder' | 'readFile'>): Promise<string[]> => {
  for (let at = resolve(folder); ; at = dirname(at)) {
    for (const name of NAMES) {
      const file = join(at, name)
      if ((await readFile(file)) === undefined) continue
      const [base] = name.split('.')
      const overrides = ['yml', 'yaml'].map((ending) => join(at, `${base}.override.${ending}`))
      for (const one of overrides) if ((await readFile(one)) !== undefined) return [file, one]
      return [file]
    }
    if (at === dirname(at)) return []
  }
}
