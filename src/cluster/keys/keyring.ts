import type { KeyEpochs } from '../secret/secret.ts'
import { gossipKey, isKeyEpoch, toKeyEpochs } from '../secret/secret.ts'

/** Others may have rotated so often while this node saw nothing of it. */
const AHEAD = 16

/** Epochs whose keys may be met when these are known. */
export const nearbyKeyEpochs = (known: Iterable<number>): number[] => {
  const likely = [...known].flatMap((epoch) =>
    Array.from({ length: 2 * AHEAD }, (_, at) => epoch - AHEAD + at + 1),
  )
  return [...new Set(likely)].filter(isKeyEpoch).sort((a, b) => a - b)
}

/**
 * The epochs of Serf's keys, the one in use first; undefined when the one in use is none of this
 * secret. Keys that somebody set by hand are left out.
 */
export const identifyKeyEpochs = (
  secret: Buffer,
  keys: readonly string[],
  known: Iterable<number>,
): KeyEpochs | undefined => {
  const epochs = new Map(
    nearbyKeyEpochs(known).map((epoch) => [gossipKey({ secret, epoch }), epoch] as const),
  )
  const [epoch, ...others] = keys.map((key) => epochs.get(key))
  if (epoch === undefined) return undefined
  return toKeyEpochs(
    epoch,
    others.filter((other) => other !== undefined),
  )
}

/** The epoch that a member tells of itself; undefined when it is none. */
export const advertisedKeyEpoch = (tags: Readonly<Record<string, string>>): number | undefined => {
  const text = tags['epoch']
  const epoch = text !== undefined && /^\d{1,6}$/.test(text) ? Number(text) : undefined
  return isKeyEpoch(epoch) ? epoch : undefined
}

/** What a node says of its keys over the peer channel; undefined when it is none of that. */
export const parseKeyEpochs = (found: unknown): KeyEpochs | undefined => {
  if (typeof found !== 'object' || found === null) return undefined
  const { epoch, epochs } = found as Record<string, unknown>
  if (!isKeyEpoch(epoch) || !Array.isArray(epochs) || epochs.length > 16) return undefined
  return epochs.every(isKeyEpoch) ? toKeyEpochs(epoch, epochs) : undefined
}

/** A live member as far as its keys go. */
export type KeyMember = { id: string; tags: Readonly<Record<string, string>> }
