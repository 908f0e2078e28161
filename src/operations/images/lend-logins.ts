import type { ApiBody } from '../../api/schema/components.ts'
import type { CredentialStore } from '../../drivers/docker/credentials.ts'
import { specImages } from '../../spec/service/image-identity.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { ClusterConnection } from './cluster-images.ts'

/** Lets the other hosts pull the images of these specs with the user's logins, for a few minutes. */
export const lendLogins = async (
  specs: readonly ServiceSpec[],
  store: Pick<CredentialStore, 'forImage'>,
  { host, cluster }: ClusterConnection,
): Promise<void> => {
  if (cluster.hosts.length < 2) return
  const digests = new Set(specs.flatMap(specImages).flatMap((image) => image.image_digest ?? []))
  const entries = [...digests].map(async (digest) => {
    // Without a login, a host gets the image from another host.
    const login = await store.forImage(digest).catch(() => undefined)
    return login ? [{ digest, login }] : []
  })
  const logins = (await Promise.all(entries)).flat()
  if (logins.length > 0)
    await host.post('/v1/images/logins', { logins } satisfies ApiBody<'ImageLogins'>)
}
