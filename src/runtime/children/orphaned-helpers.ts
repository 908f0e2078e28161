import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import type { RuntimeDocker } from '../docker.ts'
import { LABEL } from '../labels.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { findPossibleOwners } from './orphans.ts'

/** These helpers run briefly. Their node removes them, unless it is killed in the meantime. */
const SHORT_LIVED = ['host-address', 'source-port', 'redirect', 'oom-score']

/**
 * Removes the short-lived helpers of the nodes of `cluster` that will never run again. `exitedTask`
 * is a Swarm task that the engine may still list as running. Never rejects.
 */
export const removeOrphanedHelpers = async (
  docker: Pick<RuntimeDocker, 'listContainers' | 'removeContainer'>,
  { cluster, exitedTask }: { cluster: string; exitedTask?: string },
  log: Logger,
): Promise<void> => {
  try {
    const containers = await docker.listContainers({ all: true })
    const nodes = findPossibleOwners(containers, exitedTask)
    for (const { Id, Labels } of containers) {
      const { [LABEL.helper]: helper = '', [LABEL.owner]: owner = '' } = Labels
      if (Labels[LABEL.cluster] !== cluster || !SHORT_LIVED.includes(helper)) continue
      if (!nodes.has(owner)) await ignoreNotFound(docker.removeContainer(Id, { force: true }))
    }
  } catch (error) {
    log.debug({ error: describeError(error) }, 'could not remove the helpers of exited nodes')
  }
}
