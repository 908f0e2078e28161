import { toCopiedName } from '../../../spec/service/copied-paths.ts'
import { mountedPath, volumeOfMountedPath } from '../../../spec/service/replicated-volumes.ts'
import { copyName } from '../../../spec/service/volume-copies.ts'
import type { VolumeSet } from '../../../spec/service/volume-sets.ts'
import { listVolumes } from '../../../views/diagnosis/custody-notes.ts'
import type { OperationContext } from '../../context.ts'
import type { HostAccess } from '../host-access.ts'
import { discardCopies, leaseCopies, newTransferId } from './archive-host.ts'
import { readArchive } from './volume-tar.ts'

/** `volumes` may also have paths of the host; see `copied-paths.ts`. */
export type SnapshotSource = { access: HostAccess; volumes: string[] }

export type Snapshot = {
  created: string
  /** `prefix` is its folder in the archive. `host` is an id, for a path that several hosts have. */
  read(volume: string, options: { prefix?: string; host?: string }): AsyncGenerator<Buffer>
  discard(): Promise<void>
}

const toMountEntry = (volume: string): string => `${mountedPath(volume)}/`

/** What a source lists for a set. */
export const listEntries = ({ volumes, replicated }: VolumeSet): string[] =>
  volumes.map(({ name }) => (replicated ? toMountEntry(name) : name))

/** `sources` is by the id of the host. */
export const takeSnapshot = async (
  sources: ReadonlyMap<string, SnapshotSource>,
  context: OperationContext,
): Promise<Snapshot> => {
  const [id, ended] = [newTransferId(), new AbortController()]
  const signal = AbortSignal.any([context.signal, ended.signal])
  const copyOf = (name: string): string => copyName(toCopiedName(name), 'export', id)
  const discard = async (): Promise<void> => {
    // First, because the other hosts may be holding their writers for one that has failed.
    ended.abort()
    await Promise.all(
      [...sources.values()].map(({ access, volumes }) =>
        discardCopies(access, volumes.map(copyOf)),
      ),
    )
  }
  const copies = [...sources].map(([host, { access, volumes }]) => {
    const names = volumes.map((entry) => volumeOfMountedPath(entry) ?? entry)
    context.err.line(
      `making a consistent copy of ${listVolumes({ volumes: names })} on ${access.name}`,
    )
    leaseCopies(access, id, signal)
    const peers = [...sources.keys()].filter((other) => other !== host)
    return access.connect(signal).post('/v1/volumes/snapshot-set', { id, volumes, peers })
  })
  await Promise.all(copies).catch((error: unknown) => discard().then(() => Promise.reject(error)))
  return {
    created: new Date().toISOString(),
    async *read(volume, { host, ...subject }) {
      const isMounted = [...sources.values()].some(({ volumes }) =>
        volumes.includes(toMountEntry(volume)),
      )
      const name = isMounted ? toMountEntry(volume) : volume
      const [, source] =
        [...sources].find(
          ([each, { volumes }]) => each === (host ?? each) && volumes.includes(name),
        ) ?? []
      if (!source) throw new Error(`the snapshot has no ${name}`)
      yield* readArchive(source.access, { ...subject, volume: copyOf(name) }, signal)
    },
    discard,
  }
}

/** Takes the snapshot when the first bytes are asked for, and discards it after the last. */
export async function* readSnapshot(
  sources: ReadonlyMap<string, SnapshotSource>,
  context: OperationContext,
  read: (snapshot: Snapshot) => AsyncGenerator<Buffer>,
): AsyncGenerator<Buffer> {
  const snapshot = await takeSnapshot(sources, context)
  try {
    yield* read(snapshot)
  } finally {
    await snapshot.discard()
  }
}
