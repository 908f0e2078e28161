import type { Docker } from '../../drivers/docker/client.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { FORWARDER_LABEL } from './forwarder-container.ts'
import {
  createTableHelper,
  findTableObstacle,
  TABLE_HELPER_NAME,
  type TableHelperDocker,
} from './table-helper.ts'

type RemovePortsDocker = TableHelperDocker & Pick<Docker, 'listContainers' | 'version' | 'info'>

/**
 * Removes the port table and the forwarders of an engine whose node is gone. The network `serfnode`
 * must still exist.
 */
export const removePublishedPorts = async (docker: RemovePortsDocker): Promise<void> => {
  const forwarders = await docker.listContainers({ all: true, labels: [FORWARDER_LABEL] })
  await removePortTable(docker, forwarders[0]?.ImageID)
  await Promise.all(
    forwarders.map(({ Id }) => ignoreNotFound(docker.removeContainer(Id, { force: true }))),
  )
}

/**
 * Must precede the removal of a forwarder while no node runs, or the table would go on taking its ports.
 * The other forwarders serve without the table. `image` is that of a forwarder, if there is one.
 */
export const removePortTable = async (
  docker: RemovePortsDocker,
  image: string | undefined,
): Promise<void> => {
  if (image !== undefined && !(await findTableObstacle(docker))) {
    await createTableHelper(docker, image)
      .set('')
      .catch(() => {
        // Where the helper cannot work, it has set no table either.
      })
  }
  await ignoreNotFound(docker.removeContainer(TABLE_HELPER_NAME, { force: true }))
}
