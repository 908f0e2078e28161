import { createChannel } from '../../cluster/rpc/channel.ts'
import type { PeerTimeListener } from '../../cluster/rpc/probe.ts'
import { formatIdentity } from '../../cluster/rpc/tls.ts'
import { channelKey, clusterId } from '../../cluster/secret/secret.ts'
import type { Logger } from '../../lib/log.ts'
import type { BootRecord } from '../node/boot.ts'

type PeerChannelOptions = {
  boot: Pick<BootRecord, 'id'>
  /** Receives a member's clock whenever it answers a probe. */
  onTime?: PeerTimeListener
  log: Logger
  signal: AbortSignal
}

/** The peer channel of this node, with credentials derived from the cluster secret. */
export const createPeerChannel = ({ boot, onTime, log, signal }: PeerChannelOptions) => {
  const { use, ...channel } = createChannel({ onTime, log, signal })
  return {
    ...channel,
    /** Provides the cluster secret, or undefined in insecure mode. Only the first call counts. */
    useSecret: (secret: Buffer | undefined): void =>
      use(
        secret && {
          key: channelKey(secret),
          identity: formatIdentity(clusterId(secret), boot.id),
        },
      ),
  }
}

export type PeerChannel = ReturnType<typeof createPeerChannel>
