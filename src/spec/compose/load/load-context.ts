import { resolve } from 'node:path'
import type { Diagnostics } from '../../yaml/config-error.ts'
import type { CommandVariables } from './command-variables.ts'
import type { FileReader } from './file-reader.ts'
import type { Variables } from './project-variables.ts'
import { type SourceNode, textOf } from './source-node.ts'

/** What is needed to load the files of one project: the main one, or an included one. */
export type LoadContext = {
  /** The project directory, against which relative paths are resolved. */
  directory: string
  variables: Variables
  /** Leaves variables as they are written, except where they say what to load. */
  isRaw: boolean
  home: string
  /** Collects, in their absolute form, the paths that a file has as relative ones. */
  relativePaths: Set<string>
  read: FileReader
  diagnostics: Diagnostics
  /** For a command that uses only this key: elsewhere, unset variables get placeholders. */
  neededKey?: readonly string[] | undefined
  /** Only in a project with an `env_command`, or with `neededKey`. */
  commandVariables?: CommandVariables | undefined
}

const REMOTE = /^(?:[a-z][\w+.-]*:\/\/|git@)/

export const isRemoteFile = (path: string): boolean => REMOTE.test(path)

export const REMOTE_FILE =
  'files in Git repositories and registries are not supported; download it and give its path'

/** As an `include` or a `dockerfile`, `serfnode:NAME` is that file of a recipe which ships with Serfnode. */
export const recipeOf = (reference: string | undefined): string | undefined =>
  /^serfnode:(\w+)$/.exec(reference ?? '')?.[1]

export const resolveFile = (path: string, directory: string, home: string): string =>
  resolve(
    directory,
    path.replace(/^~(?=\/|$)/, () => home),
  )

/**
 * The path of the file that `reference` names. Undefined after reporting, at the reference, why it
 * cannot be read.
 */
export const findReferencedFile = async (
  reference: SourceNode,
  label: string,
  { directory, home, read, diagnostics }: LoadContext,
): Promise<string | undefined> => {
  const report = (message: string): undefined =>
    void diagnostics.problem({ ...reference.at, message: `${label}: ${message}` })
  if (textOf(reference) === '') return report('expected the path of a file')
  if (isRemoteFile(textOf(reference))) return report(REMOTE_FILE)
  const path = textOf(reference)
  const file = recipeOf(path) ? path : resolveFile(path, directory, home)
  const result = await read(file)
  return result.type === 'text' ? file : report(`${result.problem}: ${file}`)
}
