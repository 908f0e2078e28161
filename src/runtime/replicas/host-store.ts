import { createSerialQueue } from '../../lib/async.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { readFileIfExists, writeDurable } from '../../lib/files.ts'

/** What a host keeps for itself: by what the others know it, and the address of each service. */
export type HostStoreData = {
  id?: string
  addresses: Readonly<Record<string, string>>
}

type File = HostStoreData & { format: 1 }

export class HostStoreError extends SerfnodeError<'newer' | 'unavailable'> {}

/** Opens the file at `path`; a host without one has nothing yet. */
export const openHostStore = async (path: string) => {
  const text = await readFileIfExists(path)
  const found = text === undefined ? undefined : (JSON.parse(text) as File)
  if (found && found.format !== 1) {
    throw new HostStoreError(
      'newer',
      `${path} was written by a newer version of Serfnode; install it`,
    )
  }
  let kept: HostStoreData = found ?? { addresses: {} }
  const takeTurn = createSerialQueue()
  return {
    current: (): HostStoreData => kept,
    /** Holds at once; resolves when it is on the disk. */
    change: (next: Partial<HostStoreData>): Promise<void> => {
      kept = { ...kept, ...next }
      return takeTurn(() =>
        writeDurable(path, JSON.stringify({ format: 1, ...kept } satisfies File), 0o600),
      )
    },
  }
}

export type HostStore = Awaited<ReturnType<typeof openHostStore>>
