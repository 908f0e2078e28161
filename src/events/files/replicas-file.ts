import { join } from 'node:path'
import type { ReplicaSnapshot } from '../../cluster/catalog/replicas/replica-catalog.ts'
import { toReplicaInfos } from '../../cluster/catalog/replicas/replica-info.ts'
import { type CatalogOutput, runOutputLoop } from '../../cluster/outputs/output.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import { replaceFile } from '../../lib/files.ts'
import { hasContent } from './has-content.ts'

const FILE_NAME = 'serfnode_replicas.json'

/** Writes the Compose services and their replicas to a JSON file beside those of the roles. */
export const replicasFileOutput: CatalogOutput<
  { folders?: readonly string[]; checkMs?: number },
  ReplicaSnapshot
> = {
  name: 'replicas file',
  run: async ({ folders = ['/', '/serfnode'], checkMs = 1_000, ...context }) => {
    const paths = folders.map((folder) => join(folder, FILE_NAME))
    const guard = createFileChangeGuard(paths)
    let rendered: ReplicaSnapshot | undefined

    /** Resolves to true if all files were already up to date. */
    const sync = async (): Promise<boolean> => {
      rendered = context.catalog.snapshot()
      const text = Buffer.from(`${JSON.stringify(toReplicaInfos(rendered), null, 2)}\n`)
      let isCurrent = true
      for (const path of paths) {
        if (await hasContent(path, text)) continue
        isCurrent = false
        await replaceFile(path, text)
      }
      return isCurrent
    }

    const update = (): Promise<void> =>
      guard.runIfChanged(sync, { isNew: context.catalog.snapshot() !== rendered })
    await runOutputLoop(context, { name: FILE_NAME, checkMs, update, watch: guard.watch })
  },
}
