import { realpath } from 'node:fs/promises'
import { relative, resolve } from 'node:path'
import { printable } from '../../lib/terminal/printable.ts'
import type { Progress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { toRelativePath } from '../../spec/compose/project-paths.ts'
import { isWithin } from '../../spec/container/mount-path.ts'
import type { OperationContext } from '../context.ts'

/** Names each of the paths to send that a symbolic link, also in a folder above, leads out of the project. */
export const warnOfLinks = async (
  paths: readonly string[],
  { source: { directory } }: Pick<LoadedProject, 'source'>,
  { progress, context }: { progress: Progress; context: Pick<OperationContext, 'err'> },
): Promise<void> => {
  for (const path of paths) {
    const root = await realpath(directory)
    // A missing path has no content to send.
    const target = await realpath(path).catch(() => path)
    const isAsWritten = [path, resolve(root, relative(directory, path))].includes(target)
    if (isAsWritten || isWithin(target, root)) continue
    progress.done()
    const message = `a link leads from ${toRelativePath(directory, path)} out of the project, so the hosts get ${target}`
    warn(context.err, printable(message))
  }
}
