// A helper with the engine's socket that releases the writers of a volume if this node dies.
import type { Docker } from '../../../drivers/docker/client.ts'
import { type AttachedHelper, startAttachedHelper } from '../../attached-helper.ts'
import { LABEL } from '../../labels.ts'
import type { VolumeEngine } from './copy-volumes.ts'

/** Whether the guard of an earlier copy may still act on one of these containers. */
export const hasGuard = async (
  docker: Docker,
  purpose: string,
  containerIds: readonly string[],
): Promise<boolean> =>
  (await docker.listContainers({ labels: [`${LABEL.helper}=${purpose}`] })).some(({ Command }) =>
    containerIds.some((id) => Command.includes(id)),
  )

/** Resolves once the guard has said that it is ready. It acts at the end of its input, unless it is closed. */
export const startGuard = async (
  { docker, image, socket }: VolumeEngine & { socket: string },
  {
    binds = [],
    ...spec
  }: { purpose: string; command: readonly string[]; binds?: readonly string[] },
  signal: AbortSignal,
): Promise<AttachedHelper> => {
  const host = { Binds: [`${socket}:/docker.sock`, ...binds] }
  const guard = await startAttachedHelper(docker, { ...spec, image, host }, signal)
  try {
    await guard.output[Symbol.asyncIterator]().next()
    return guard
  } catch (error) {
    await guard.close()
    throw error
  }
}
