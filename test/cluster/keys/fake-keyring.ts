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

/** Fake Serfs that hold keyrings and answer key commands, without gossip. */
export const fakeSerfs = (keyrings: Record<string, string[]>) => {
  const done: string[] = []
  /** Members that do not answer. */
  const unresponsive = new Set<string>()
  const runOnAll = async (command: string, key: string, apply: (keyring: string[]) => void) => {
    const members = Object.entries(keyrings)
    const answering = members.filter(([name]) => !unresponsive.has(name))
    for (const [, keyring] of answering) apply(keyring)
    done.push(`${command} ${key}`)
    const facts = { messages: {}, numNodes: members.length, numErr: 0, numResp: answering.length }
    if (answering.length < members.length) {
      throw new SerfError('refused', `${command}: not all`, { facts, retryable: true })
    }
    return { ...facts, keys: {} }
  }
  const keyLabel = (key: string): string => {
    const epoch = Array.from({ length: 64 }, (_, index) => index).find(
      (index) => keyForEpoch(index) === key,
    )
    return epoch === undefined ? 'foreign' : `${epoch}`
  }
  return {
    keyrings,
    done,
    unresponsive,
    serf: {
      listKeys: async () => {
        const reply = await runOnAll('list', '', () => {})
        const keys: Record<string, number> = {}
        for (const key of Object.values(keyrings).flat()) keys[key] = (keys[key] ?? 0) + 1
        return { ...reply, keys }
      },
      installKey: (key: string) =>
        runOnAll('install', keyLabel(key), (keyring) => {
          if (!keyring.includes(key)) keyring.push(key)
        }),
      useKey: (key: string) =>
        runOnAll('use', keyLabel(key), (keyring) => {
          keyring.splice(0, keyring.length, key, ...keyring.filter((other) => other !== key))
        }),
      removeKey: (key: string) =>
        runOnAll('remove', keyLabel(key), (keyring) => {
          if (keyring[0] === key) throw new Error('in use')
          if (keyring.includes(key)) keyring.splice(keyring.indexOf(key), 1)
        }),
    },
  }
}

/** The key manager of node `a`, the oldest of the fake Serfs. */
export const createTestKeyManager = (
  serfs: ReturnType<typeof fakeSerfs>,
  signal: AbortSignal,
  overrides: Partial<KeyManagerOptions> = {},
) => {
  const savedEpochs: KeyEpochs[] = []
  const warnings: (string | undefined)[] = []
  const log = recordingLogger()
  let joins = 0
  const keys = createKeyManager({
    self: 'a',
    secret: SECRET,
    epochs: toKeyEpochs(0),
    serf: () => serfs.serf,
    readKeys: async () => [...(serfs.keyrings['a'] ?? [])],
    members: () =>
      Object.keys(serfs.keyrings).map((id, index) => ({ id, tags: { timestamp: `${index + 1}` } })),
    isReachable: () => true,
    absent: () => [],
    seeds: () => [],
    fetchEpochs: async () => undefined,
    onKeyEpochs: async (epochs) => void savedEpochs.push(epochs),
    onOldKeysKept: (message) => warnings.push(message),
    joinNow: () => joins++,
    log,
    signal,
    pollMs: 5,
    rotateMs: 50,
    ...overrides,
  })
  return { keys, savedEpochs, warnings, log, joins: () => joins }
}

/** The keyring of a Serf with these key epochs. */
export const keyringAt = (epoch: number, others: readonly number[] = []): string[] =>
  gossipKeys({ secret: SECRET, ...toKeyEpochs(epoch, others) })
