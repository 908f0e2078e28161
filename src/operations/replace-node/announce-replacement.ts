import { createHostClient } from '../../connect/api/host-client.ts'
import { runsServices } from '../../connect/nodes/find-host.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { deadlineSignal } from '../../lib/time.ts'
import { UPGRADE_GRACE_MS, UPGRADE_LABEL } from '../../spec/versions/upgrade-grace.ts'
import { hostPath } from '../hosts/follow-moves.ts'
import type { NodeSession } from './session.ts'

const ANSWER_TIMEOUT_MS = 30_000

/** Tells the other hosts to wait for this one while `replace` runs. `name` is that of the node afterwards. */
export const withAnnouncement = async <T>(
  { oldId, name }: { oldId: string | undefined; name: string },
  { docker }: Pick<NodeSession, 'docker'>,
  replace: () => Promise<T>,
): Promise<T> => {
  const until = new Date(Date.now() + UPGRADE_GRACE_MS).toISOString()
  // A node that does not answer may be replaced for that very reason.
  const isAnnounced =
    oldId !== undefined && (await setLabel(docker, oldId, until).catch(() => false))
  try {
    return await replace()
  } finally {
    if (isAnnounced) await withdrawAnnouncement(docker, name)
  }
}

export const withdrawAnnouncement = async (docker: Docker, node: string): Promise<void> => {
  await setLabel(docker, node, '').catch(() => {
    // The label also expires.
  })
}

/** Resolves to false if there is nobody to tell. */
const setLabel = async (docker: Docker, id: string, value: string): Promise<boolean> => {
  const node = await docker.inspectContainer(id)
  if (!node.State.Running || !runsServices(node)) return false
  // Not the command's signal: the label is also removed after Ctrl-C.
  const client = createHostClient(docker, node.Id, deadlineSignal(ANSWER_TIMEOUT_MS))
  const { self, hosts } = await client.hosts()
  if (hosts.length < 2) return false
  await client.post(hostPath(self), { labels: { [UPGRADE_LABEL]: value } })
  return true
}
