import { stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { readUpTo } from '../../lib/async.ts'
import { decodeFile } from '../../lib/strings.ts'
import { type Stdin, warnInLines } from '../../lib/terminal/screen.ts'
import { recipeOf } from '../../spec/compose/load/load-context.ts'
import type { SourceOptions } from '../../spec/compose/load/load-sources.ts'
import { STDIN_FILE } from '../../spec/compose/load/locate-project.ts'
import { createDiagnostics } from '../../spec/yaml/config-error.ts'
import { MAX_FILE_BYTES, readBytesFile } from '../../spec/yaml/read-file.ts'
import type { OperationContext } from '../context.ts'

export type ProjectContext = Pick<
  OperationContext,
  'cwd' | 'env' | 'err' | 'stdin' | 'docker' | 'signal'
>

type FileOptions = Pick<SourceOptions, 'folder' | 'env' | 'home' | 'readFile' | 'diagnostics'>

/** Runs `load` on this machine's files and variables. Prints its warnings and throws its problems. */
export const withProjectFiles = async <Result>(
  { cwd, env, err, stdin }: ProjectContext,
  load: (options: FileOptions) => Promise<Result>,
): Promise<Result> => {
  const diagnostics = createDiagnostics()
  const readFile = async (path: string): Promise<string | undefined> => {
    const recipe = recipeOf(path)
    if (recipe) return (await import('../init/installed-recipe.ts')).readRecipeServices(recipe)
    const bytes = await readSource(path, stdin)
    // The loader refuses a file that is too large by its bytes.
    return bytes && (bytes.length > MAX_FILE_BYTES ? bytes.toString() : decodeFile(bytes))
  }
  try {
    const home = env['HOME'] ?? homedir()
    const result = await load({ folder: cwd, env, home, readFile, diagnostics })
    diagnostics.throwIfAny()
    return result
  } finally {
    for (const warning of diagnostics.warnings()) warnInLines(err, warning)
  }
}

const readIfExists = (path: string): Promise<Buffer | undefined> =>
  readBytesFile(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return undefined
    throw error
  })

/** By command and path. A command may load its project more than once, but a pipe can be read only once. */
const pipeContents = new WeakMap<Stdin, Map<string, Promise<Buffer | undefined>>>()

const readSource = async (path: string, stdin: Stdin): Promise<Buffer | undefined> => {
  const isStdin = path === STDIN_FILE
  // Reading it says why it cannot be examined.
  const isPipe = isStdin || (await stat(path).catch(() => undefined))?.isFIFO()
  if (!isPipe) return readIfExists(path)
  const contents = pipeContents.get(stdin) ?? new Map<string, Promise<Buffer | undefined>>()
  // Reading stops just past the limit, so that the loader rejects the file.
  const content =
    contents.get(path) ?? (isStdin ? readUpTo(stdin, MAX_FILE_BYTES) : readIfExists(path))
  pipeContents.set(stdin, contents.set(path, content))
  return content
}
