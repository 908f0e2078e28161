import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, relative } from 'node:path'
import { findHandlers } from '../../events/handlers/find-handlers.ts'
import type { NodeProject } from '../../spec/node-file/project.ts'

export const HANDLERS_FOLDER = 'handlers'

/** The handlers of a project. Paths are relative to its directory. */
export type ProjectHandlers = {
  hasFolder: boolean
  /**
   * Includes handlers that will not run, because the node checks that every declared file exists.
   */
  files: string[]
  /** The files that are JavaScript or TypeScript modules. */
  modules: string[]
  /** Why the node would not run some of them. */
  warnings: string[]
}

/** Finds the handlers in the project's `handlers` folder and those declared in its serfnode.yml. */
export const findProjectHandlers = async (
  dir: string,
  declared: NodeProject['handlers'] = [],
): Promise<ProjectHandlers> => {
  const folder = join(dir, HANDLERS_FOLDER)
  const folderStat = await stat(folder).catch(() => undefined)
  // A handler outside the project is expected in the base image.
  const inProject = declared.filter(({ file }) => !relative(dir, file).startsWith('..'))
  const { specs, warnings } = await findHandlers(folder, inProject)
  for (const { file } of specs.filter((spec) => dirname(spec.file) === folder)) {
    if (!(await pointsOutside(folder, file))) continue
    warnings.push(
      `handler ${basename(file)} is a symbolic link: its target must be in the image too`,
    )
  }
  return {
    hasFolder: folderStat?.isDirectory() ?? false,
    files: [...new Set([...inProject, ...specs].map(({ file }) => relative(dir, file)))],
    modules: specs.filter(({ kind }) => kind === 'module').map(({ file }) => relative(dir, file)),
    warnings,
  }
}

/** COPY keeps symbolic links as they are, so a link out of the folder may dangle in the image. */
const pointsOutside = async (folder: string, file: string): Promise<boolean> =>
  relative(await realpath(folder), await realpath(file)).startsWith('..')
