import type { SerfKeyReply } from '../../drivers/serf/client.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { ClusterError } from '../cluster-error.ts'
import { gossipKey } from '../secret/secret.ts'
import { nearbyKeyEpochs } from './keyring.ts'

/** Serf's key commands. Each goes to all members and rejects unless all of them succeed. */
export type KeySerf = {
  listKeys(): Promise<SerfKeyReply>
  installKey(key: string): Promise<SerfKeyReply>
  useKey(key: string): Promise<SerfKeyReply>
  removeKey(key: string): Promise<SerfKeyReply>
}

/** Cluster-wide key commands by key epoch. Each rejects with the ClusterError `keys`. */
export const createKeyCommands = (serf: () => KeySerf, secret: Buffer) => {
  const runOnAllMembers = async <T>(operation: string, run: () => Promise<T>): Promise<T> => {
    try {
      return await run()
    } catch (cause) {
      throw new ClusterError('keys', `${operation}: ${describeKeyFailure(cause)}`, {
        cause,
        retryable: true,
      })
    }
  }
  const deriveKey = (epoch: number): string => gossipKey({ secret, epoch })
  return {
    install: (epoch: number) =>
      runOnAllMembers(`install the gossip key of epoch ${epoch}`, () =>
        serf().installKey(deriveKey(epoch)),
      ),
    use: (epoch: number) =>
      runOnAllMembers(`switch to the gossip key of epoch ${epoch}`, () =>
        serf().useKey(deriveKey(epoch)),
      ),
    remove: (epoch: number) =>
      runOnAllMembers(`remove the gossip key of epoch ${epoch}`, () =>
        serf().removeKey(deriveKey(epoch)),
      ),
    /** Counts the members, and the holders of each key whose epoch is near a known one. */
    list: async (known: Iterable<number>): Promise<{ members: number; held: KeyHolderCounts }> => {
      const { keys, numNodes } = await runOnAllMembers('list the gossip keys', () =>
        serf().listKeys(),
      )
      const held = new Map<number, number>()
      for (const epoch of nearbyKeyEpochs(known)) {
        const count = keys[deriveKey(epoch)]
        if (count !== undefined) held.set(epoch, count)
      }
      return { members: numNodes, held }
    },
  }
}

export type KeyCommands = ReturnType<typeof createKeyCommands>

/** Maps a key epoch to the number of members that hold its key. */
type KeyHolderCounts = ReadonlyMap<number, number>

/** Serf names the members that failed, but only counts those that did not answer. */
const describeKeyFailure = (error: unknown): string => {
  const facts = error instanceof SerfnodeError ? error.facts : {}
  const { numNodes, numResp, numErr, messages } = facts as Partial<SerfKeyReply>
  if (numNodes === undefined || numResp === undefined) return 'the Serf command failed'
  const failed = Object.keys(messages ?? {})
  const names = failed.length > 0 ? ` (failed: ${failed.slice(0, 3).join(', ')})` : ''
  return `${numResp - (numErr ?? 0)} of ${numNodes} members succeeded${names}`
}
