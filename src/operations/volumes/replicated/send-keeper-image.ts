import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import type { ImageIdentity } from '../../../spec/service/image-identity.ts'
import { COPY_COUNT } from '../../../spec/service/replicated-volumes.ts'
import type { ServiceDeps } from '../../down/remove-services.ts'
import type { HostAccess } from '../host-access.ts'

/** Before the users of a volume stop. They wait for its second copy, so its image must not be on the way then. */
export const sendKeeperImage = async (
  { image, image_id, image_mark, image_arch }: ImageIdentity,
  volume: string,
  up: readonly HostAccess[],
  { progress, context }: Pick<ServiceDeps, 'progress' | 'context'>,
): Promise<void> => {
  const engines = await Promise.all(up.map(({ docker }) => docker.version()))
  const fit = up.filter((_, at) => engines[at]?.Arch === image_arch)
  if (fit.length < Math.min(up.length, COPY_COUNT))
    throw new CommandError(
      'conflict',
      `the copies of ${volume} need ${COPY_COUNT} hosts with the processor ${image_arch}`,
      { hint: 'nothing was stopped; add such hosts, or remove x-serfnode.replicated' },
    )
  progress.update(`sending ${image} to the hosts`)
  const send = ({ connect, name }: HostAccess) =>
    connect(context.signal)
      .post('/v1/images/fetch', { image, image_id, image_mark, image_arch })
      .catch((error: unknown) => {
        throw new CommandError(
          'failed',
          `${name} is not ready for ${volume}: ${describeError(error)}`,
          {
            hint: 'nothing was stopped; remove the cause, and repeat the command',
          },
        )
      })
  await Promise.all(fit.map(send))
}
