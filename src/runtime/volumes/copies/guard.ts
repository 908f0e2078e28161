// A helper with the engine's socket that releases the writers of a volume if this node dies.
import { type AttachedHelper, startAttachedHelper } from '../../attached-helper.ts'
import type { VolumeEngine } from './copy-volumes.ts'

/** Resolves once the guard has said that it is ready. It acts at the end of its input, unless it is closed. */
export const startGuard = async (
  { docker, image, socket }: VolumeEngine & { socket: string },
  spec: { purpose: string; command: readonly string[] },
  signal: AbortSignal,
): Promise<AttachedHelper> => {
  const host = { Binds: [`${socket}:/docker.sock`] }
  const guard = await startAttachedHelper(docker, { ...spec, image, host }, signal)
  try {
    await guard.output[Symbol.asyncIterator]().next()
    return guard
  } catch (error) {
    await guard.close()
    throw error
  }
}
