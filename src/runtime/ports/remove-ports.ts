import type { Docker } from '../../drivers/docker/client.ts'
import { ignoreNotFound } from '../remove-container.ts'
import { HOLDER_LABEL } from './holder-container.ts'
import {
  createTableHelper,
  findTableObstacle,
  TABLE_HELPER_NAME,
  type TableHelperDocker,
} from './table-helper.ts'

/**
 * Removes the port table and the holders of an engine whose node is gone. The network `serfnode`
 * must still exist.
 */
export const removePublishedPorts = async (
  docker: TableHelperDocker & Pick<Docker, 'listContainers' | 'version' | 'info'>,
): Promise<void> => {
  const holders = await docker.listContainers({ all: true, labels: [HOLDER_LABEL] })
  const image = holders[0]?.ImageID
  if (image !== undefined && !(await findTableObstacle(docker))) {
    await createTableHelper(docker, image)
      .set('')
      .catch(() => {
        // Where the helper cannot work, it has set no table either.
      })
  }
  await Promise.all(
    [TABLE_HELPER_NAME, ...holders.map(({ Id }) => Id)].map((id) =>
      ignoreNotFound(docker.removeContainer(id, { force: true })),
    ),
  )
}
