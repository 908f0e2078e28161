import * as v from 'valibot'
import {
  gossipKey,
  isKeyEpoch,
  KeyEpochSchema,
  type KeyEpochs,
  toKeyEpochs,
} from '../secret/secret.ts'

/** The fields of a live member that key rotation needs. */
export type KeyMember = { id: string; tags: Readonly<Record<string, string>> }

/** The number of rotations that this node may have missed. */
const SEARCH_RADIUS = 16

/** The key epochs around the known ones, whose keys other members may hold. */
export const nearbyKeyEpochs = (known: Iterable<number>): number[] => {
  const nearby = [...known].flatMap((epoch) =>
    Array.from({ length: 2 * SEARCH_RADIUS }, (_, index) => epoch - SEARCH_RADIUS + index + 1),
  )
  return [...new Set(nearby)].filter(isKeyEpoch).sort((a, b) => a - b)
}

/**
 * Finds the key epochs of Serf's keys, of which the first is the primary. Manually installed keys are
 * ignored. Returns undefined if the primary key is not derived from this secret.
 */
export const identifyKeyEpochs = (
  secret: Buffer,
  keys: readonly string[],
  known: Iterable<number>,
): KeyEpochs | undefined => {
  const epochByKey = new Map(
    nearbyKeyEpochs(known).map((epoch) => [gossipKey({ secret, epoch }), epoch] as const),
  )
  const [epoch, ...others] = keys.map((key) => epochByKey.get(key))
  if (epoch === undefined) return undefined
  return toKeyEpochs(
    epoch,
    others.filter((other) => other !== undefined),
  )
}

/** The key epoch in a member's tags, if it has a valid one. */
export const advertisedKeyEpoch = (tags: Readonly<Record<string, string>>): number | undefined => {
  const text = tags['epoch']
  const epoch = text !== undefined && /^\d{1,6}$/.test(text) ? Number(text) : undefined
  return isKeyEpoch(epoch) ? epoch : undefined
}

const KeyEpochsSchema = v.object({
  epoch: KeyEpochSchema,
  epochs: v.pipe(v.array(KeyEpochSchema), v.maxLength(16)),
})

/** Parses another node's answer to `GET /v1/keys`. Returns undefined if it is invalid. */
export const parseKeyEpochs = (body: unknown): KeyEpochs | undefined =>
  v.is(KeyEpochsSchema, body) ? toKeyEpochs(body.epoch, body.epochs) : undefined
