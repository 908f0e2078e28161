import { join } from 'node:path'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { type CatalogOutput, OutputError, runOutputLoop } from '../../cluster/outputs/output.ts'
import { describeError } from '../../lib/errors.ts'
import { createFileChangeGuard, replaceFile } from '../../lib/files.ts'
import { hasContent } from './has-content.ts'
import { renderById, renderByRole } from './render-json.ts'

const FILE_NAMES = ['serfnodes_by_id.json', 'serfnodes_by_role.json'] as const

type FilesOutputOptions = {
  /** The folders that get both files: the node's root, and the one shared with the children. */
  folders?: readonly string[]
  /** How often to check the files for changes by other programs. */
  checkMs?: number
}

/** Writes the services of the cluster to two JSON files. */
export const filesOutput: CatalogOutput<FilesOutputOptions> = {
  name: 'files',
  run: async ({ folders = ['/', '/serfnode'], checkMs = 1_000, ...context }) => {
    let renderedServices: readonly NodeInfo[] | undefined
    let contents: [string, Buffer][] = []

    const guard = createFileChangeGuard(
      folders.flatMap((folder) => FILE_NAMES.map((name) => join(folder, name))),
    )
    const update = (): Promise<void> =>
      guard.runIfChanged(sync, { isNew: context.catalog.snapshot().services !== renderedServices })

    /** Resolves to true if all files were already up to date. */
    const sync = async (): Promise<boolean> => {
      const { services } = context.catalog.snapshot()
      // The array keeps its identity until it changes, so a large cluster is not rendered every
      // second.
      if (services !== renderedServices) {
        contents = [
          [FILE_NAMES[0], Buffer.from(renderById(services))],
          [FILE_NAMES[1], Buffer.from(renderByRole(services))],
        ]
        renderedServices = services
      }
      const problems: string[] = []
      let isCurrent = true
      for (const folder of folders) {
        for (const [name, text] of contents) {
          // A folder that cannot be written must not block the others.
          const path = join(folder, name)
          if (await hasContent(path, text)) continue
          isCurrent = false
          await replaceFile(path, text).catch((error) => {
            problems.push(`write ${path}: ${describeError(error)}`)
          })
        }
      }
      if (problems.length > 0) {
        throw new OutputError('not-written', problems.join('; '), { retryable: true })
      }
      return isCurrent
    }

    await runOutputLoop(context, { name: 'files', checkMs, update })
  },
}
