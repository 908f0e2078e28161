// Removes the helpers of transfers that were interrupted. They would keep their volumes from being
// deleted, and one that still runs could write late.
import type { Docker } from '../../../drivers/docker/client.ts'
import type { ContainerSummary } from '../../../drivers/docker/container-types.ts'
import { isDockerError } from '../../../drivers/docker/errors.ts'
import { removeHelper } from '../../../drivers/docker/helpers/lifecycle.ts'
import { pollUntil } from '../../../lib/time.ts'
import { LABEL } from '../../labels.ts'
import { ignoreNotFound } from '../../remove-container.ts'
import {
  hasProcess,
  mayWrite,
  removeHelpers,
  VolumeCopyError,
  type VolumeEngine,
} from './copy-volumes.ts'

/** How long an overloaded engine may take to remove a helper. */
const HELPERS_END = { timeoutMs: 30_000, intervalMs: 200 }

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
 * Resolves to whether the volume is gone. Helpers that copy or read it are ended for that, unless
 * another container keeps it anyway.
 */
export const removeVolumeAndCopyHelpers = async (
  docker: Docker,
  name: string,
): Promise<boolean> => {
  const attempt = async (): Promise<{ isGone: boolean } | undefined> => {
    try {
      await ignoreNotFound(docker.removeVolume(name))
      return { isGone: true }
    } catch (error) {
      if (!isDockerError(error, 'conflict')) throw error
    }
    const users = (await docker.listContainers({ all: true })).filter(({ Mounts }) =>
      Mounts.some(({ Name }) => Name === name),
    )
    if (users.some(({ Labels }) => Labels[LABEL.helper] !== 'copy')) return { isGone: false }
    await removeHelpers(docker, name)
    return undefined
  }
  return (await pollUntil(attempt, HELPERS_END))?.isGone ?? false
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
