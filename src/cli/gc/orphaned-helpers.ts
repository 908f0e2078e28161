import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { LABEL } from '../../runtime/labels.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { primaryContainerName } from '../engine/nodes.ts'

export type OrphanedHelper = { id: string; container: string; cluster: string; state: string }

/** `serfnode run` needs such a container for less than this. */
const READING_S = 60

/** Helper containers whose node, or `serfnode run`, is gone. */
export const findOrphanedHelpers = async (
  docker: Pick<Docker, 'listContainers'>,
  nowS: number,
): Promise<OrphanedHelper[]> => {
  const all = await docker.listContainers({ all: true })
  const ids = new Set(all.map(({ Id }) => Id))
  return all.flatMap((one) => {
    const { Id, Labels, State, Created } = one
    const { [LABEL.helper]: helper, [LABEL.owner]: owner } = Labels
    const forgotten = helper === 'reading' && nowS - Created > READING_S
    const orphan = helper !== undefined && owner !== undefined && !ids.has(owner)
    if (!forgotten && !orphan) return []
    const container = primaryContainerName(one)
    return [{ id: Id, container, cluster: Labels[LABEL.cluster] ?? '', state: State }]
  })
}

export const removeOrphanedHelper = async (
  docker: Docker,
  helper: OrphanedHelper,
  dryRun: boolean,
) => {
  const { id, container, state } = helper
  const shown = { container, state }
  try {
    if (!dryRun) await ignoreNotFound(docker.removeContainer(id, { force: true, volumes: true }))
    return { ...shown, removed: !dryRun }
  } catch (error) {
    return { ...shown, removed: false, error: describeError(error) }
  }
}
