import type { SerfKeyReply } from '../../drivers/serf/client.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { ClusterError } from '../membership/cluster-error.ts'
import { gossipKey } from '../secret/secret.ts'
import { nearbyKeyEpochs } from './keyring.ts'

/** What of Serf changes keys: each asks all members that it counts, and rejects unless all do it. */
export type KeySerf = {
  listKeys(): Promise<SerfKeyReply>
  installKey(key: string): Promise<SerfKeyReply>
  useKey(key: string): Promise<SerfKeyReply>
  removeKey(key: string): Promise<SerfKeyReply>
}

/** Gossip keys by their epochs, on all members that are there. Each rejects with ClusterError `keys`. */
export const createKeyCommands = (serf: () => KeySerf, secret: Buffer) => {
  const onAll = async <T>(deed: string, act: () => Promise<T>): Promise<T> => {
    try {
      return await act()
    } catch (cause) {
      throw new ClusterError('keys', `${deed}: ${whoFailed(cause)}`, { cause, retryable: true })
    }
  }
  const keyOf = (epoch: number): string => gossipKey({ secret, epoch })
  return {
    install: (epoch: number) =>
      onAll(`give all members the gossip key of epoch ${epoch}`, () =>
        serf().installKey(keyOf(epoch)),
      ),
    use: (epoch: number) =>
      onAll(`have all members use the gossip key of epoch ${epoch}`, () =>
        serf().useKey(keyOf(epoch)),
      ),
    remove: (epoch: number) =>
      onAll(`remove the gossip key of epoch ${epoch}`, () => serf().removeKey(keyOf(epoch))),
    /** How many members there are, and how many hold the key of each epoch near those known. */
    list: async (known: Iterable<number>): Promise<{ members: number; held: KeyHolderCounts }> => {
      const { keys, numNodes } = await onAll('list the gossip keys', () => serf().listKeys())
      const held = new Map<number, number>()
      for (const epoch of nearbyKeyEpochs(known)) {
        const count = keys[keyOf(epoch)]
        if (count !== undefined) held.set(epoch, count)
      }
      return { members: numNodes, held }
    },
  }
}

export type KeyCommands = ReturnType<typeof createKeyCommands>

/** Epochs, and how many members hold their keys. */
export type KeyHolderCounts = ReadonlyMap<number, number>

/** Serf tells of each member that failed, and of the silent ones only how many. */
const whoFailed = (error: unknown): string => {
  const facts = error instanceof SerfnodeError ? error.facts : {}
  const { numNodes, numResp, numErr, messages } = facts as Partial<SerfKeyReply>
  if (numNodes === undefined || numResp === undefined) return 'serf failed to do it'
  const failed = Object.keys(messages ?? {})
  const names = failed.length > 0 ? ` (not ${failed.slice(0, 3).join(', ')})` : ''
  return `${numResp - (numErr ?? 0)} of ${numNodes} members did it${names}`
}
