// Removes the copies of project files that this host no longer needs, by the rules for images.
import type { Docker } from '../../drivers/docker/client.ts'
import { findStoredCopy, listStoredCopies, removeStoredCopy } from './stored-copies.ts'

/** Hashes. A host keeps those of `everywhere`; of `somewhere`, one copy in the cluster is enough. */
export type RetainedCopies = { everywhere: readonly string[]; somewhere: readonly string[] }

type RemovalOptions = {
  docker: Pick<Docker, 'listVolumes' | 'inspectVolume' | 'removeVolume'>
  /** The id of this host. */
  self: string
  others: readonly { id: string; docker: Pick<Docker, 'inspectVolume'> }[]
  /** Those that stay for now: `up` sends a copy before it stores the spec that names it. */
  spare(hashes: readonly string[], retained: readonly string[]): readonly string[]
}

/** Resolves to whether a copy was left only because a container uses it, or is about to. */
export const removeUnneededCopies = async (
  { everywhere, somewhere }: RetainedCopies,
  { docker, self, others, spare }: RemovalOptions,
): Promise<boolean> => {
  // Only a host with a lower id counts, or two hosts would each rely on the other.
  const isKeptElsewhere = async (hash: string): Promise<boolean> => {
    for (const other of others.filter(({ id }) => id < self))
      if (await findStoredCopy(other.docker, hash).catch(() => undefined)) return true
    return false
  }
  const stored = listStoredCopies(await docker.listVolumes())
  const spared = spare(stored, [...everywhere, ...somewhere])
  let isAnyInUse = spared.length > 0
  for (const hash of stored) {
    if (everywhere.includes(hash) || spared.includes(hash)) continue
    if (somewhere.includes(hash) && !(await isKeptElsewhere(hash))) continue
    if (!(await removeStoredCopy(docker, hash))) isAnyInUse = true
  }
  return isAnyInUse
}
