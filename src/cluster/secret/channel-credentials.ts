import { formatIdentity, type PeerCredentials } from '../rpc/tls.ts'
import { channelKey, clusterId } from './secret.ts'

/** What `member` presents on the peer channel of the cluster with this secret. */
export const channelCredentials = (secret: Buffer, member: string): PeerCredentials => ({
  key: channelKey(secret),
  identity: formatIdentity(clusterId(secret), member),
})
