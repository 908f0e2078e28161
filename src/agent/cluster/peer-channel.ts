import { createChannel } from '../../cluster/rpc/channel.ts'
import type { PeerAddress } from '../../cluster/rpc/peer-client.ts'
import type { PeerTimeListener } from '../../cluster/rpc/probe.ts'
import { channelCredentials } from '../../cluster/secret/channel-credentials.ts'
import { pendingSecret, type SecretState } from '../../cluster/secret/replace/secret-state.ts'
import type { Logger } from '../../lib/log.ts'
import type { BootRecord } from '../node/boot.ts'

type PeerChannelOptions = {
  boot: Pick<BootRecord, 'id'>
  /** Receives a member's clock whenever it answers a probe. */
  onTime?: PeerTimeListener
  /** Called when the node at `address` says that this node's secret was replaced. */
  onRetired?(address: PeerAddress): void
  log: Logger
  signal: AbortSignal
}

/** The peer channel of this node, with credentials derived from the cluster secret. */
export const createPeerChannel = ({ boot, ...options }: PeerChannelOptions) => {
  const { use, ...channel } = createChannel(options)
  return {
    ...channel,
    /** Provides the cluster secret and each change of it, or undefined in insecure mode. */
    useSecret: (state: SecretState | undefined): void => {
      const pending = state && pendingSecret(state)
      use(
        state && {
          ...channelCredentials(state.secret, boot.id),
          pending: pending && channelCredentials(pending, boot.id),
          retired: state.retired,
        },
      )
    },
  }
}

export type PeerChannel = ReturnType<typeof createPeerChannel>
