import { join } from 'node:path'
import type { NodeInfo } from '../../cluster/catalog/node-info.ts'
import { type CatalogOutput, OutputError, runOutputLoop } from '../../cluster/outputs/output.ts'
import { describeError } from '../../lib/errors.ts'
import { createFileChangeGuard, replaceFile } from '../../lib/files.ts'
import { hasContent } from './has-content.ts'
import { renderById, renderByRole } from './render-json.ts'

const NAMES = ['serfnodes_by_id.json', 'serfnodes_by_role.json'] as const

export type FilesOutputOptions = {
  /** Folders that get both files: the node's root and the folder shared with the children. */
  folders?: readonly string[]
  /** How often the files are looked at for what others did to them. */
  checkMs?: number
}

/** The services of the cluster as two JSON files. */
export const filesOutput: CatalogOutput<FilesOutputOptions> = {
  name: 'files',
  run: async ({ folders = ['/', '/serfnode'], checkMs = 1_000, ...context }) => {
    let shown: readonly NodeInfo[] | undefined
    let texts: [string, Buffer][] = []

    const untouched = createFileChangeGuard(
      folders.flatMap((folder) => NAMES.map((name) => join(folder, name))),
    )
    const update = (): Promise<void> =>
      untouched.unless(look, { isNew: context.catalog.snapshot().services !== shown })

    /** Whether all files were right. */
    const look = async (): Promise<boolean> => {
      const { services } = context.catalog.snapshot()
      // The same array as long as nothing changes: a thousand members are not rendered every second.
      if (services !== shown) {
        texts = [
          [NAMES[0], Buffer.from(renderById(services))],
          [NAMES[1], Buffer.from(renderByRole(services))],
        ]
        shown = services
      }
      const problems: string[] = []
      let isRight = true
      for (const folder of folders) {
        for (const [name, text] of texts) {
          // One folder that cannot be written must not keep the others back.
          const path = join(folder, name)
          if (await hasContent(path, text)) continue
          isRight = false
          await replaceFile(path, text).catch((error) => {
            problems.push(`write ${path}: ${describeError(error)}`)
          })
        }
      }
      if (problems.length > 0) {
        throw new OutputError('not-written', problems.join('; '), { retryable: true })
      }
      return isRight
    }

    await runOutputLoop(context, { name: 'files', checkMs, update })
  },
}
