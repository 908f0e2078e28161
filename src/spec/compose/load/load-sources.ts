import { createFileReader, type ReadFile } from './file-reader.ts'
import type { LoadContext } from './load-context.ts'
import { loadFiles } from './load-files.ts'
import { type LocateOptions, locateProject, type ProjectLocation } from './locate-project.ts'
import { findProjectName } from './project-name.ts'
import type { SourceNode } from './source-node.ts'

export type SourceOptions = LocateOptions & {
  /** The value of `-p`. */
  name?: string | undefined
  readFile: ReadFile
}

/** The files of a project, merged but not yet validated. */
export type ProjectSources = ProjectLocation & {
  name: string
  root: SourceNode
  context: LoadContext
}

/** Undefined if there is no Compose file. With `isRaw`, variables stay as they are written. */
export const loadSources = async (
  options: SourceOptions,
  { isRaw = false } = {},
): Promise<ProjectSources | undefined> => {
  const { home, diagnostics } = options
  const read = createFileReader(options.readFile)
  const location = await locateProject({ ...options, read })
  const { files, directory } = location
  if (files.length === 0) return undefined
  const unnamed = {
    directory,
    variables: location.variables,
    isRaw,
    home,
    relativePaths: new Set<string>(),
    read,
    diagnostics,
  }
  const name = await findProjectName(options.name, files, unnamed)
  const variables = { ...location.variables, COMPOSE_PROJECT_NAME: name }
  const context = { ...unnamed, variables }
  return { ...location, variables, name, context, root: await loadFiles(files, context) }
}

/** The value of COMPOSE_PROJECT_NAME, which can name a project that has no file any more. */
export const findNameSetting = async (options: SourceOptions): Promise<string | undefined> => {
  const read = createFileReader(options.readFile)
  return (await locateProject({ ...options, read })).variables['COMPOSE_PROJECT_NAME']
}
