import { sum } from 'es-toolkit'
import type { NodeOnEngine } from '../../connect/nodes/nodes.ts'
import type { Docker } from '../../drivers/docker/client.ts'
import { LABEL } from '../../runtime/labels.ts'

/** Docker's default stop timeout. */
const DEFAULT_STOP_TIMEOUT_S = 10
/** For the node itself: leaving the cluster takes about two seconds. */
const LEAVE_TIMEOUT_S = 5

/** The seconds that a node needs to stop its children one at a time and leave the cluster. */
export const nodeStopTimeoutS = async (
  docker: Docker,
  node: Pick<NodeOnEngine, 'containerId'>,
): Promise<number> => {
  const children = await docker.listContainers({ labels: [`${LABEL.owner}=${node.containerId}`] })
  const inspected = await Promise.all(
    children.map(({ Id }) => docker.inspectContainer(Id).catch(() => undefined)),
  )
  const timeouts = inspected.map((child) => child?.Config.StopTimeout ?? DEFAULT_STOP_TIMEOUT_S)
  return LEAVE_TIMEOUT_S + sum(timeouts)
}
