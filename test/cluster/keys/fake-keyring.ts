import { createKeyManager, type KeyManagerOptions } from '../../../src/cluster/keys/key-manager.ts'
import {
  gossipKey,
  gossipKeys,
  type KeyEpochs,
  toKeyEpochs,
} from '../../../src/cluster/secret/secret.ts'
import { SerfError } from '../../../src/drivers/serf/client.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

export const SECRET = Buffer.alloc(32, 7)
export const keyForEpoch = (epoch: number): string => gossipKey({ secret: SECRET, epoch })

/** Serfs that hold keys and answer key commands, without gossip; the first one is asked. */
export const fakeSerfs = (rings: Record<string, string[]>) => {
  const done: string[] = []
  /** Who says nothing. */
  const deaf = new Set<string>()
  const onAll = async (deed: string, key: string, act: (ring: string[]) => void) => {
    const all = Object.entries(rings)
    const answering = all.filter(([name]) => !deaf.has(name))
    for (const [, ring] of answering) act(ring)
    done.push(`${deed} ${key}`)
    const facts = { messages: {}, numNodes: all.length, numErr: 0, numResp: answering.length }
    if (answering.length < all.length) {
      throw new SerfError('refused', `${deed}: not all`, { facts, retryable: true })
    }
    return { ...facts, keys: {} }
  }
  const nameOf = (key: string): string => {
    const epoch = Array.from({ length: 64 }, (_, at) => at).find((at) => keyForEpoch(at) === key)
    return epoch === undefined ? 'foreign' : `${epoch}`
  }
  return {
    rings,
    done,
    deaf,
    serf: {
      listKeys: async () => {
        const reply = await onAll('list', '', () => {})
        const keys: Record<string, number> = {}
        for (const key of Object.values(rings).flat()) keys[key] = (keys[key] ?? 0) + 1
        return { ...reply, keys }
      },
      installKey: (key: string) =>
        onAll('install', nameOf(key), (ring) => {
          if (!ring.includes(key)) ring.push(key)
        }),
      useKey: (key: string) =>
        onAll('use', nameOf(key), (ring) => {
          ring.splice(0, ring.length, key, ...ring.filter((one) => one !== key))
        }),
      removeKey: (key: string) =>
        onAll('remove', nameOf(key), (ring) => {
          if (ring[0] === key) throw new Error('in use')
          if (ring.includes(key)) ring.splice(ring.indexOf(key), 1)
        }),
    },
  }
}

/** The keys of the node `a` among fake serfs, which is their oldest one. */
export const createTestKeyManager = (
  serfs: ReturnType<typeof fakeSerfs>,
  signal: AbortSignal,
  given: Partial<KeyManagerOptions> = {},
) => {
  const told: KeyEpochs[] = []
  const kept: (string | undefined)[] = []
  const log = recordingLogger()
  let joins = 0
  const keys = createKeyManager({
    self: 'a',
    secret: SECRET,
    epochs: toKeyEpochs(0),
    serf: () => serfs.serf,
    readKeys: async () => [...(serfs.rings['a'] ?? [])],
    members: () =>
      Object.keys(serfs.rings).map((id, at) => ({ id, tags: { timestamp: `${at + 1}` } })),
    isReachable: () => true,
    absent: () => [],
    seeds: () => [],
    fetchEpochs: async () => undefined,
    onKeyEpochs: async (epochs) => void told.push(epochs),
    onOldKeysKept: (message) => kept.push(message),
    joinNow: () => joins++,
    log,
    signal,
    pollMs: 5,
    rotateMs: 50,
    ...given,
  })
  return { keys, told, kept, log, joins: () => joins }
}

/** As a serf of these epochs holds them. */
export const keyringAt = (epoch: number, others: readonly number[] = []): string[] =>
  gossipKeys({ secret: SECRET, ...toKeyEpochs(epoch, others) })
