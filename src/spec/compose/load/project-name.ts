import { basename } from 'node:path'
import { createDiagnostics } from '../../yaml/config-error.ts'
import type { LoadContext } from './load-context.ts'
import { loadFile } from './load-file.ts'
import { childOf, type SourceLocation, textOf } from './source-node.ts'

const RULE = 'lowercase letters, digits, - and _, starting with a letter or digit'

/**
 * The name of a project: `-p`, else COMPOSE_PROJECT_NAME, else the last `name:` of its files, else
 * the name of its directory. The first two must be valid; the others are made so.
 */
export const findProjectName = async (
  requested: string | undefined,
  files: readonly string[],
  context: LoadContext,
): Promise<string> => {
  const report = (at: SourceLocation, message: string): void =>
    context.diagnostics.problem({ ...at, message })
  const given = requested || context.variables['COMPOSE_PROJECT_NAME']
  if (given) {
    const file = requested ? '--project-name' : 'COMPOSE_PROJECT_NAME'
    if (toProjectName(given) !== given) report({ file }, `found "${given}", expected ${RULE}`)
    return given
  }
  // The files are loaded again once the name is known, and problems are reported then.
  const silent = { ...context, isRaw: false, diagnostics: createDiagnostics() }
  const documents = await Promise.all(files.map((file) => loadFile(file, silent)))
  const declared = documents
    .flat()
    .map(({ root }) => childOf(root, 'name'))
    .findLast((node) => textOf(node) !== '')
  const name = toProjectName(declared ? textOf(declared) : basename(context.directory))
  if (name === '' && declared) report(declared.at, `name: expected ${RULE}`)
  else if (name === '')
    report(
      { file: context.directory },
      'no project name follows from this folder; give one with -p',
    )
  return name
}

export const toProjectName = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^-_a-z0-9]/g, '')
    .replace(/^[-_]+/, '')
