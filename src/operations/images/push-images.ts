import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { recordWork } from '../../lib/terminal/resource-change.ts'
import { warnInLines } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { OperationContext } from '../context.ts'
import { showLayers, transferError } from './pull-image.ts'
import { findService } from './service-images.ts'

export type PushFlags = { quiet?: boolean; ignorePushFailures?: boolean }

/** Pushes what these services build, under `image` and `build.tags`. Without `image`, nothing is pushed. */
export const pushServiceImages = async (
  project: LoadedProject,
  names: readonly string[],
  { quiet, ignorePushFailures }: PushFlags,
  { docker, context: { err, signal } }: { docker: Docker; context: OperationContext },
): Promise<void> => {
  const progress = quiet ? undefined : createProgress(err)
  for (const name of names) {
    const { image, build } = findService(project, name)
    if (image === undefined || !build) continue
    for (const ref of new Set([image, ...(build.tags ?? [])])) {
      progress?.update(`${name}: pushing ${ref}`)
      const push = () => docker.pushImage(ref, { onProgress: showLayers(name, progress), signal })
      await recordWork(err, { kind: 'Image', name: ref, action: 'push' }, push)
        .finally(() => progress?.done())
        .catch((cause: unknown) => {
          signal.throwIfAborted()
          const error = transferError(`${name}: push ${ref}`, cause)
          if (!ignorePushFailures) throw error
          warnInLines(err, describeError(error))
        })
    }
  }
}
