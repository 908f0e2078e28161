import { hasCause } from '../../../drivers/docker/causes.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { runAttachedHelper } from '../../../runtime/attached-helper.ts'
import { toMountAccess } from '../../../runtime/mounts/replicated-mounts.ts'
import type { VolumeEngine } from '../../../runtime/volumes/copies/copy-volumes.ts'

const REMEDIES = [
  ['mount-not-shared', 'mount --make-shared /run'],
  ['no-fuse-device', 'modprobe fuse'],
] as const

/** Starts a container with what the mount needs. Otherwise the users would be stopped for a volume that they cannot get. */
export const refuseUnfitHost = async (
  { docker, image, name }: VolumeEngine,
  volume: string,
  signal: AbortSignal,
): Promise<void> => {
  const probe = { purpose: 'probe', image, command: ['true'], host: toMountAccess(volume) }
  try {
    await runAttachedHelper(docker, probe, signal)
  } catch (error) {
    const [, remedy] = REMEDIES.find(([cause]) => hasCause(error, cause)) ?? []
    if (!remedy) throw error
    throw new CommandError(
      'conflict',
      `${name} cannot mount the replicated volume ${volume}: ${describeError(error)}`,
      {
        hint: `nothing was stopped; let ${name} run this as root, now and at each boot, and repeat the command: ${remedy}`,
      },
    )
  }
}
