import { ENV_COMMAND_PATH, findEnvCommandNode } from './env-command.ts'
import { applyExtends } from './extends.ts'
import { adoptIncluded, findIncludes, importResources } from './include.ts'
import type { LoadContext } from './load-context.ts'
import { loadFile } from './load-file.ts'
import { applyResets, mergeNodes } from './merge.ts'
import type { ComposeDocument } from './parse-documents.ts'
import { type SourceNode, withoutPath } from './source-node.ts'
import { keepLastDuplicates } from './unique-items.ts'

/**
 * Merges the files in order, with variables, `include` and `extends` resolved.
 * `including` are the files through which these are included.
 */
export const loadFiles = async (
  files: readonly string[],
  context: LoadContext,
  including: readonly string[] = [],
): Promise<SourceNode> => {
  let merged: SourceNode = { at: { file: files[0] ?? '' }, value: new Map() }
  for (const file of files) {
    for (const document of await loadFile(file, context)) {
      // Includes come first, so that a service can extend an included one.
      const root = await applyIncludes(document, context, [...including, file])
      const extended = await applyExtends({ ...document, root }, context)
      merged = mergeNodes(applyResets(merged, document.resetPaths), extended, [])
    }
  }
  return keepLastDuplicates(merged)
}

/** Loads each entry of `include` as a project of its own, and adds what it defines. */
const applyIncludes = async (
  document: ComposeDocument,
  context: LoadContext,
  including: readonly string[],
): Promise<SourceNode> => {
  let root = withoutPath(document.root, ['include'])
  for (const included of await findIncludes(document.root, context, including)) {
    const project = await loadFiles(included.files, included.context, including)
    const adopted = adoptIncluded(withoutEnvCommand(project, context), included.context)
    root = importResources(applyResets(adopted, document.resetPaths), root)
  }
  return root
}

/** An included file may be somebody else's, and must not run a program on this machine. */
const withoutEnvCommand = (included: SourceNode, { diagnostics }: LoadContext): SourceNode => {
  const node = findEnvCommandNode(included)
  const message =
    'x-serfnode.env_command of an included file is not run; name the command in the including file'
  if (node) diagnostics.warning({ ...node.at, message })
  return withoutPath(included, ENV_COMMAND_PATH)
}
