import { createPeerClient, type PeerClient } from '../../cluster/rpc/peer-client.ts'
import { channelCredentials } from '../../cluster/secret/channel-credentials.ts'

/**
 * Returns a getter for the dashboard's client of the peer channel, which has none in a cluster
 * without a secret. The secret is read again when a member says that it was replaced.
 */
export const openPeerAccess = async (
  readSecret: () => Promise<Buffer | undefined>,
): Promise<() => PeerClient | undefined> => {
  let current: { secret: Buffer; client: PeerClient } | undefined
  let reading: Promise<void> | undefined

  const load = async (): Promise<void> => {
    const secret = await readSecret()
    if (!secret || current?.secret.equals(secret)) return
    current?.client.close()
    current = { secret, client: createPeerClient(channelCredentials(secret, 'page'), reload) }
  }
  const reload = (): void => {
    reading ??= load()
      .catch(() => {
        // The next refusal tries again.
      })
      .finally(() => {
        reading = undefined
      })
  }

  await load()
  return () => current?.client
}
