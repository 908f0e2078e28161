// Removes the helpers of transfers that were interrupted. They would keep their volumes from being
// deleted, and one that still runs could write late.
import type { Docker } from '../../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../../drivers/docker/container-types.ts'
import { removeHelper } from '../../../drivers/docker/helpers/lifecycle.ts'
import { LABEL } from '../../labels.ts'
import { hasProcess, mayWrite, VolumeCopyError, type VolumeEngine } from './copy-volumes.ts'

const listCopyHelpers = (docker: Docker): Promise<ContainerSummary[]> =>
  docker.listContainers({ all: true, labels: [`${LABEL.helper}=copy`] })

/** Rejects unless no helper can write to the volumes any more. */
export const endEarlierWriters = async (
  { docker, name }: VolumeEngine,
  volumes: readonly string[],
): Promise<void> => {
  const listWriters = async (): Promise<ContainerSummary[]> =>
    (await listCopyHelpers(docker)).filter((helper) => mayWrite(helper, volumes))
  const earlier = await listWriters()
  if (earlier.length === 0) return
  await Promise.all(earlier.map(({ Id }) => removeHelper(docker, Id)))
  if ((await listWriters()).some(hasProcess))
    throw new VolumeCopyError(`an earlier transfer is still ending on ${name}`, { retryable: true })
}

/**
 * A helper removes itself only once it has run, so one stays if its node dies before starting it.
 * `before` is in Unix ms.
 */
export const removeUnstartedHelpers = async (docker: Docker, before: number): Promise<void> => {
  const unstarted = (await listCopyHelpers(docker)).filter(
    ({ State, Created }) => State === 'created' && Created * 1000 < before,
  )
  await Promise.all(unstarted.map(({ Id }) => removeHelper(docker, Id)))
}
