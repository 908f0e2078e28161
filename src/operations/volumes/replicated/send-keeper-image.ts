import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import type { ImageIdentity } from '../../../spec/service/image-identity.ts'
import { COPY_COUNT } from '../../../spec/service/replicated-volumes.ts'
import type { ServiceDeps } from '../../down/remove-services.ts'
import { openHostAccess, type VolumeCluster } from '../host-access.ts'

/** Before the users of a volume stop. They wait for its second copy, so its image must not be on the way then. */
export const sendKeeperImage = async (
  { image, image_id, image_mark, image_arch }: ImageIdentity,
  volume: string,
  cluster: VolumeCluster,
  { progress, context }: Pick<ServiceDeps, 'progress' | 'context'>,
): Promise<void> => {
  const { architectures } = await cluster.local.get('/v1/volumes/sets')
  const up = cluster.placement.hosts.filter(({ state }) => state === 'up')
  const fit = up.filter(({ id }) => architectures[id] === image_arch)
  if (fit.length < Math.min(up.length, COPY_COUNT))
    throw new CommandError(
      'conflict',
      `the copies of ${volume} need ${COPY_COUNT} hosts with the processor ${image_arch}`,
      { hint: 'nothing was stopped; add such hosts, or remove x-serfnode.replicated' },
    )
  progress.update(`sending ${image} to the hosts`)
  const send = async ({ id, name }: (typeof fit)[number]): Promise<void> => {
    const node = (await openHostAccess(cluster, id)).connect(context.signal)
    await node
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
  }
  await Promise.all(fit.map(send))
}
