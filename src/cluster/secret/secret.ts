// The cluster secret is 32 random bytes. Every key and the cluster id are derived from it with HKDF.
// The gossip key also depends on a key epoch, which a rotation increments.

import { hkdfSync, randomBytes } from 'node:crypto'
import * as v from 'valibot'

/**
 * The key epochs of a node's keyring. `epoch` is that of the primary key, which encrypts. `epochs`
 * are those of all keys that it can decrypt with, in ascending order and including `epoch`.
 */
export type KeyEpochs = { epoch: number; epochs: readonly number[] }

export type ClusterSecret = KeyEpochs & { secret: Buffer }

export const SECRET_BYTES = 32
/** With more keys, Serf's answers to `list-keys` become too long. */
export const MAX_KEYRING_SIZE = 4
export const MAX_KEY_EPOCH = 999_999
/** How many earlier secrets a node recognises in a token. */
export const MAX_RETIRED_SECRETS = 1_000

export const newSecret = (): ClusterSecret => ({
  secret: randomBytes(SECRET_BYTES),
  epoch: 0,
  epochs: [0],
})

export const KeyEpochSchema = v.pipe(
  v.number(),
  v.integer(),
  v.minValue(0),
  v.maxValue(MAX_KEY_EPOCH),
)

export const isKeyEpoch = (value: unknown): value is number => v.is(KeyEpochSchema, value)

/** Sorts the key epochs and keeps the newest if there are too many. Always keeps `epoch`. */
export const toKeyEpochs = (epoch: number, others: readonly number[] = []): KeyEpochs => {
  const known = [...new Set([...others, epoch])].sort((a, b) => a - b)
  const epochs = known.slice(-MAX_KEYRING_SIZE)
  return { epoch, epochs: epochs.includes(epoch) ? epochs : [epoch, ...epochs.slice(1)] }
}

const derive = (secret: Buffer, info: string, bytes: number): Buffer =>
  Buffer.from(hkdfSync('sha256', secret, 'serfnode', info, bytes))

/** Serf's AES-256 gossip key for one key epoch, in base64 as Serf expects. */
export const gossipKey = ({ secret, epoch }: { secret: Buffer; epoch: number }): string =>
  derive(secret, `gossip/${epoch}`, 32).toString('base64')

/** The keys for Serf's keyring, the primary first. */
export const gossipKeys = ({ secret, epoch, epochs }: ClusterSecret): string[] =>
  [epoch, ...epochs.filter((other) => other !== epoch)].map((keyEpoch) =>
    gossipKey({ secret, epoch: keyEpoch }),
  )

/** The pre-shared key of the peer channel. It does not depend on the key epoch. */
export const channelKey = (secret: Buffer): Buffer => derive(secret, 'channel/v1', 32)

/** The seed of the key that authenticates proxies. It does not depend on the key epoch. */
export const proxyKeySeed = (secret: Buffer): Buffer => derive(secret, 'forward/v1', 32)

/** The public id of the cluster: 16 hex digits that reveal nothing about the secret, and change with it. */
export const clusterId = (secret: Buffer): string => derive(secret, 'id/v1', 8).toString('hex')
