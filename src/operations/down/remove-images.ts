import type { Docker } from '../../drivers/docker/client.ts'
import { isDockerError } from '../../drivers/docker/errors.ts'
import { recordChange } from '../../lib/terminal/resource-change.ts'
import { isInternalReference } from '../../runtime/images/release-tag.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import type { OperationContext } from '../context.ts'

/** `local`: the images that the project builds under their default name. `all`: every service's. */
export type ImageRemoval = 'local' | 'all'

export const selectImages = (
  project: ComposeProject,
  services: readonly string[],
  removal: ImageRemoval,
): string[] => {
  const names = services.flatMap((name) => {
    const service = project.services[name]
    if (service?.image === undefined) return service ? `${project.name}-${name}` : []
    return removal === 'all' ? service.image : []
  })
  return [...new Set(names)]
}

/** Removes these images from one engine, and prints a line for each. */
export const removeImages = async (
  docker: Pick<Docker, 'inspectImage' | 'removeImage'>,
  names: readonly string[],
  { err }: Pick<OperationContext, 'err'>,
): Promise<void> => {
  for (const name of names) {
    const image = await docker.inspectImage(name)
    if (!image) continue
    try {
      // Otherwise Serfnode's own tags would keep it. The node may be removing them too.
      for (const tag of image.RepoTags.filter(isInternalReference))
        await ignoreNotFound(docker.removeImage(tag))
      await docker.removeImage(name)
      err.line(`deleted image ${name}`)
      recordChange(err, { kind: 'Image', name, action: 'remove' })
    } catch (error) {
      if (!isDockerError(error, 'conflict')) throw error
      err.line(`kept image ${name}: a container uses it`)
    }
  }
}
