import { join } from 'node:path'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { type CatalogOutput, OutputError, runOutputLoop } from '../../cluster/outputs/output.ts'
import { describeError } from '../../lib/errors.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import { replaceFile } from '../../lib/files.ts'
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
    /** In the order of `FILE_NAMES`. */
    let contents: Buffer[] = []

    const guard = createFileChangeGuard(
      folders.flatMap((folder) => FILE_NAMES.map((name) => join(folder, name))),
    )
    const update = (): Promise<void> =>
      guard.runIfChanged(sync, { isNew: context.catalog.snapshot().services !== renderedServices })

    /** Resolves to true if all files were already up to date. */
    const sync = async (): Promise<boolean> => {
      const { services } = context.catalog.snapshot()
      const previous = contents
      if (services !== renderedServices) {
        contents = [renderById, renderByRole].map((render) => Buffer.from(render(services)))
        renderedServices = services
      }
      const problems: string[] = []
      let isCurrent = true
      const write = async (folder: string, text: Buffer, index: number): Promise<void> => {
        const path = join(folder, FILE_NAMES[index] ?? '')
        const hasChanged = previous[index]?.equals(text) === false
        if (!hasChanged && (await hasContent(path, text))) return
        isCurrent = false
        // A folder that cannot be written must not block the others.
        await replaceFile(path, text).catch((error) => {
          problems.push(`write ${path}: ${describeError(error)}`)
        })
      }
      await Promise.all(
        folders.flatMap((folder) => contents.map((text, index) => write(folder, text, index))),
      )
      if (problems.length > 0) {
        throw new OutputError('not-written', problems.sort().join('; '), { retryable: true })
      }
      return isCurrent
    }

    await runOutputLoop(context, { name: 'files', checkMs, update, watch: guard.watch })
  },
}
