import { randomBytes } from 'node:crypto'
import { appendFile, mkdir, readdir } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { CommandError } from '../../lib/command-error.ts'
import { COMPOSE_FILE_NAMES } from '../../spec/compose/load/locate-project.ts'
import { parseEnvFile } from '../../spec/container/env-file.ts'
import { readTextFile, tryReadText } from '../../spec/yaml/read-file.ts'
import { findRecipe, isProjectFile } from './installed-recipe.ts'
import { findExisting, readProjectFiles, writeProjectFiles } from './project-files.ts'

export type AddedRecipe = {
  /** The new files, by their paths in the project. */
  files: string[]
  /** The variables that got a password in `.env`. */
  generated: string[]
  /** Those that had one. */
  kept: string[]
  /** The lines that include the recipe. */
  include: string
  /** The project's own Compose file, if it still needs these lines. */
  composeFile: string | undefined
}

const NOTHING_WRITTEN = 'nothing was written'

/** Writes a recipe's settings into the project in `folder`, with passwords. Checks all before it writes. */
export const addRecipe = async (name: string, folder: string): Promise<AddedRecipe> => {
  const files = await readProjectFiles(await findRecipe(name), name, isProjectFile)
  await refuseUsedFolder(join(folder, name))
  const envFile = join(folder, '.env')
  const { text, values } = await readDotEnv(envFile)
  const passwords = findPasswordVariables(files.get(join(name, 'compose.yaml')) ?? '')
  const generated = passwords.filter((variable) => !values.get(variable))
  const include = `include:\n  - ${name}/compose.yaml\n`
  const composeFile =
    values.get('COMPOSE_FILE') || (await findExisting(folder, COMPOSE_FILE_NAMES))[0]
  if (composeFile === undefined) files.set('compose.yaml', include)

  await mkdir(folder, { recursive: true })
  // The passwords come first: if that fails, the same command can be repeated.
  if (generated.length > 0)
    await appendFile(envFile, passwordLines(text, generated), { mode: 0o600 })
  await writeProjectFiles(folder, files)
  const kept = passwords.filter((variable) => !generated.includes(variable))
  const needsInclude = composeFile && !(await namesRecipe(resolve(folder, composeFile), name))
  return {
    files: [...files.keys()],
    generated,
    kept,
    include,
    composeFile: needsInclude ? composeFile : undefined,
  }
}

/** Whether the recipe's path stands in the file, outside a comment. */
const namesRecipe = async (file: string, name: string): Promise<boolean> => {
  const { text = '' } = await tryReadText(file, readTextFile)
  const words = text.replace(/#.*/g, '').split(/[\s,'"[\]{}]+/)
  return words.some((word) => word.replace(/^\.\//, '') === `${name}/compose.yaml`)
}

/** A folder of that name often holds a database's files, which must not get into an image. */
const refuseUsedFolder = async (path: string): Promise<void> => {
  if ((await findExisting(path, [''])).length === 0) return
  if ((await readdir(path).catch(() => undefined))?.length === 0) return
  throw new CommandError('exists', `write the recipe into ${path}: it exists already`, {
    hint: `${NOTHING_WRITTEN}; rename it, or choose another project: serfnode init --recipe NAME DIR`,
  })
}

const findPasswordVariables = (composeText: string): string[] => [
  ...new Set(composeText.match(/(?<=(?<!\$)\$\{)\w+_PASSWORD(?=:\?)/g)),
]

/** Old Mac editors end their lines with a carriage return alone. */
const lineEndOf = (text: string): string => /\r?\n/.exec(text)?.[0] ?? /\r/.exec(text)?.[0] ?? '\n'

/** A line that is added to a broken file could become part of another value. */
const readDotEnv = async (file: string) => {
  const refuse = (place: string, problem: string): never => {
    throw new CommandError('configuration', `add passwords to ${place}: ${problem}`, {
      hint: `${NOTHING_WRITTEN}; correct that, and repeat the command`,
    })
  }
  const { text = '', problem, isAbsent } = await tryReadText(file, readTextFile)
  if (problem !== undefined && !isAbsent) refuse(file, problem)
  const lines = parseEnvFile(file, text.replaceAll(lineEndOf(text), '\n'), {
    report: ({ line, message }) => refuse(`${file}:${line}`, message),
    warn: () => undefined,
  })
  return { text, values: new Map(lines.map(({ name, value }) => [name, value])) }
}

/** A later line overrides an empty value. Hexadecimal passwords need no quotes, also in a URL. */
const passwordLines = (text: string, variables: readonly string[]): string => {
  const end = lineEndOf(text)
  const lines = variables.map((name) => `${name}=${randomBytes(24).toString('hex')}${end}`)
  return (text === '' || text.endsWith(end) ? '' : end) + lines.join('')
}
