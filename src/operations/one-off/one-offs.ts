import type { ContainerSummary, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { removeFileVolume } from '../../runtime/files/file-volume.ts'
import { LABEL } from '../../runtime/labels.ts'
import { DEFAULT_GRACE_S, ignoreNotFound } from '../../runtime/remove-container.ts'

/** Compose's label with the random id of one run. */
export const SLUG_LABEL = 'com.docker.compose.slug'

/** The containers of `compose run` on one engine. */
export const listOneOffs = (
  docker: Pick<Docker, 'listContainers'>,
  filter: { project: string } | { slug: string },
): Promise<ContainerSummary[]> => {
  const label =
    'slug' in filter
      ? `${SLUG_LABEL}=${filter.slug}`
      : `com.docker.compose.project=${filter.project}`
  return docker.listContainers({ all: true, labels: [LABEL.oneOff, label] })
}

/** Stops them with their grace period, or `timeoutS`, and removes them. `volumes`: anonymous ones. */
export const removeOneOffs = async (
  docker: Docker,
  oneOffs: readonly Pick<ContainerSummary, 'Id'>[],
  { volumes = false, timeoutS }: { volumes?: boolean; timeoutS?: number | undefined } = {},
): Promise<void> => {
  const remove = async ({ Id }: Pick<ContainerSummary, 'Id'>): Promise<void> => {
    const container = await inspectIfExists(docker, Id)
    if (!container) return
    const grace = timeoutS ?? container.Config.StopTimeout ?? DEFAULT_GRACE_S
    await ignoreNotFound(docker.stopContainer(Id, { timeoutS: grace }))
    await ignoreNotFound(docker.removeContainer(Id, { force: true, volumes }))
    await removeFileVolume(docker, container.Config.Labels)
  }
  await Promise.all(oneOffs.map(remove))
}
