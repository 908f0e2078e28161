import { realpath } from 'node:fs/promises'
import { relative, resolve } from 'node:path'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { toRelativePath } from '../../spec/compose/project-paths.ts'
import { isWithin } from '../../spec/container/mount-path.ts'

/** Names each of the paths to send that a symbolic link, also in a folder above, leads out of the project. */
export const describeOutsideLinks = async (
  paths: readonly string[],
  { source: { directory } }: Pick<LoadedProject, 'source'>,
): Promise<string[]> => {
  const warnings: string[] = []
  for (const path of paths) {
    const root = await realpath(directory)
    // A missing path has no content to send.
    const target = await realpath(path).catch(() => path)
    const isAsWritten = [path, resolve(root, relative(directory, path))].includes(target)
    if (isAsWritten || isWithin(target, root)) continue
    warnings.push(
      `a link leads from ${toRelativePath(directory, path)} out of the project, so the hosts get ${target}`,
    )
  }
  return warnings
}
