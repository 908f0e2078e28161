// The archive of one replicated volume, which is read through a mount. A copy may be behind, and has the files of its engine too.
import { CommandError } from '../../../lib/command-error.ts'
import { shellQuote } from '../../../lib/strings.ts'
import { parseReplicaCopy } from '../../../spec/service/replicated-volumes.ts'
import type { OperationContext } from '../../context.ts'
import { openHostAccess, type VolumeCluster } from '../host-access.ts'
import { listEntries, takeSnapshot } from './take-snapshot.ts'

export const refuseReplicaCopy = (name: string, command: 'export' | 'import'): void => {
  const { volume } = parseReplicaCopy(name) ?? {}
  if (volume)
    throw new CommandError('usage', `${name} is one of the copies of a replicated volume`, {
      hint: `${command} ${shellQuote(volume)} instead`,
    })
}

export const unmountedError = (volume: string): CommandError =>
  new CommandError('conflict', `${volume} is replicated, and no running service has mounted it`, {
    hint: [{ text: 'first start its services', command: 'serfnode up' }],
  })

/** It refuses before the caller opens its output. */
export const exportReplicated = async (
  cluster: VolumeCluster,
  name: string,
  context: OperationContext,
): Promise<AsyncGenerator<Buffer>> => {
  const { sets } = await cluster.local.get('/v1/volumes/sets')
  const set = sets.find(({ volumes }) => volumes[0]?.name === name)
  if (!set?.replicated) throw unmountedError(name)
  const source = { access: await openHostAccess(cluster, set.host), volumes: listEntries(set) }
  const sources = new Map([[set.host, source]])
  async function* read() {
    const snapshot = await takeSnapshot(sources, context)
    try {
      yield* snapshot.read(name, {})
    } finally {
      await snapshot.discard()
    }
  }
  return read()
}
