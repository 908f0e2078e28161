import { hkdfSync, randomBytes } from 'node:crypto'

/**
 * The epochs whose gossip keys a node holds: `epoch` is the one it speaks with, `epochs` are all it
 * understands, ascending, `epoch` among them.
 */
export type KeyEpochs = { epoch: number; epochs: readonly number[] }

/** What makes a cluster: 32 random bytes, from which every key is derived, and where its epochs are. */
export type ClusterSecret = KeyEpochs & { secret: Buffer }

export const SECRET_BYTES = 32
/** More than so many keys make Serf's own answers to `list-keys` too long. */
export const MAX_KEYRING_SIZE = 4
export const MAX_KEY_EPOCH = 999_999

export const newSecret = (): ClusterSecret => ({
  secret: randomBytes(SECRET_BYTES),
  epoch: 0,
  epochs: [0],
})

export const isKeyEpoch = (value: unknown): value is number =>
  Number.isInteger(value) && Number(value) >= 0 && Number(value) <= MAX_KEY_EPOCH

/** Epochs in order, the newest ones when there are too many; `epoch` is always among them. */
export const toKeyEpochs = (epoch: number, others: readonly number[] = []): KeyEpochs => {
  const known = [...new Set([...others, epoch])].sort((a, b) => a - b)
  const epochs = known.slice(-MAX_KEYRING_SIZE)
  return { epoch, epochs: epochs.includes(epoch) ? epochs : [epoch, ...epochs.slice(1)] }
}

const derive = (secret: Buffer, info: string, bytes: number): Buffer =>
  Buffer.from(hkdfSync('sha256', secret, 'serfnode', info, bytes))

/** Serf's gossip key (AES-256) of one epoch, base64 as Serf wants it. */
export const gossipKey = ({ secret, epoch }: { secret: Buffer; epoch: number }): string =>
  derive(secret, `gossip/${epoch}`, 32).toString('base64')

/** The keys of Serf's keyring, the one in use first. */
export const gossipKeys = ({ secret, epoch, epochs }: ClusterSecret): string[] =>
  [epoch, ...epochs.filter((other) => other !== epoch)].map((one) =>
    gossipKey({ secret, epoch: one }),
  )

/** The key by which both ends of the peer channel prove themselves; the same in every epoch. */
export const channelKey = (secret: Buffer): Buffer => derive(secret, 'channel/v1', 32)

/** Of the key by which forwarders prove themselves; the same in every epoch. */
export const proxyKeySeed = (secret: Buffer): Buffer => derive(secret, 'forward/v1', 32)

/** The cluster's public identity, 16 hex digits: tells clusters apart and reveals nothing. */
export const clusterId = (secret: Buffer): string => derive(secret, 'id/v1', 8).toString('hex')
