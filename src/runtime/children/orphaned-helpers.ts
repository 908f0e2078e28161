import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { isFinishedSwarmTask } from '../swarm-task.ts'

/** These run for a moment, and their node removes them, unless it is killed in that moment. */
const SHORT_LIVED = ['host-address', 'source-port', 'redirect']

/**
 * Removes the short-lived helpers of those nodes of `cluster` that will never run again. `ended`: a task of
 * Docker Swarm that the engine may still list as running. Never rejects.
 */
export const removeOrphanedHelpers = async (
  docker: Pick<RuntimeDocker, 'listContainers' | 'removeContainer'>,
  { cluster, ended }: { cluster: string; ended?: string },
  log: Logger,
): Promise<void> => {
  try {
    const all = await docker.listContainers({ all: true })
    const nodes = new Set(
      all.filter((one) => !isFinishedSwarmTask(one) && one.Id !== ended).map(({ Id }) => Id),
    )
    for (const { Id, Labels } of all) {
      const { [LABEL.helper]: helper = '', [LABEL.owner]: owner = '' } = Labels
      if (Labels[LABEL.cluster] !== cluster || !SHORT_LIVED.includes(helper)) continue
      if (!nodes.has(owner)) await ignoreNotFound(docker.removeContainer(Id, { force: true }))
    }
  } catch (error) {
    log.debug({ error: describeError(error) }, 'could not remove the helpers of ended nodes')
  }
}
