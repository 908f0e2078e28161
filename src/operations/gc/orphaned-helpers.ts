import { primaryContainerName } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { describeError } from '../../lib/errors.ts'
import { LABEL } from '../../runtime/labels.ts'
import { PATH_HELPER } from '../../runtime/mounts/path-helper.ts'
import { ignoreNotFound } from '../../runtime/remove-container.ts'
import { FORWARD_HELPER } from '../forward/replica-bridge.ts'

type OrphanedHelper = { id: string; container: string; cluster: string; state: string }

/** `serfnode run` keeps a `reading` helper for less than this, and `serfnode doctor` its own. */
const MAX_READER_AGE_S = 60

/** Finds helper containers whose node, or whose `serfnode run`, is gone. */
export const findOrphanedHelpers = async (
  docker: Pick<Docker, 'listContainers'>,
  nowS: number,
): Promise<OrphanedHelper[]> => {
  const containers = await docker.listContainers({ all: true })
  const ids = new Set(containers.map(({ Id }) => Id))
  return containers.flatMap((summary) => {
    const { Id, Labels, State, Created } = summary
    const { [LABEL.helper]: helper, [LABEL.owner]: owner } = Labels
    const isUnstarted = (helper === PATH_HELPER || helper === FORWARD_HELPER) && State === 'created'
    const isBrief = helper === 'reading' || helper === 'doctor' || isUnstarted
    const isStale = isBrief && nowS - Created > MAX_READER_AGE_S
    const isOrphaned = helper !== undefined && owner !== undefined && !ids.has(owner)
    if (!isStale && !isOrphaned) return []
    const container = primaryContainerName(summary)
    return [{ id: Id, container, cluster: Labels[LABEL.cluster] ?? '', state: State }]
  })
}

export const removeOrphanedHelper = async (
  docker: Docker,
  helper: OrphanedHelper,
  dryRun: boolean,
) => {
  const { id, container, state } = helper
  const report = { container, state }
  try {
    if (!dryRun) await ignoreNotFound(docker.removeContainer(id, { force: true, volumes: true }))
    return { ...report, removed: !dryRun }
  } catch (error) {
    return { ...report, removed: false, error: describeError(error) }
  }
}
