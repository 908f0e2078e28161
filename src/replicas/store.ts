import { SerfnodeError } from '../lib/errors.ts'
import { readIfThere, writeLasting } from '../lib/files.ts'
import { inTurn } from '../lib/in-turn.ts'

/** What a host keeps for itself: by what the others know it, and the address of each service. */
export type Kept = {
  id?: string
  addresses: Readonly<Record<string, string>>
}

type File = Kept & { format: 1 }

export class StoreError extends SerfnodeError<'newer' | 'unavailable'> {}

/** Opens the file at `path`; a host without one has nothing yet. */
export const openStore = async (path: string) => {
  const text = await readIfThere(path)
  const found = text === undefined ? undefined : (JSON.parse(text) as File)
  if (found && found.format !== 1) {
    throw new StoreError('newer', `${path} was written by a newer version of Serfnode; install it`)
  }
  let kept: Kept = found ?? { addresses: {} }
  const takeTurn = inTurn()
  return {
    current: (): Kept => kept,
    /** Holds at once; resolves when it is on the disk. */
    change: (next: Partial<Kept>): Promise<void> => {
      kept = { ...kept, ...next }
      return takeTurn(() =>
        writeLasting(path, JSON.stringify({ format: 1, ...kept } satisfies File), 0o600),
      )
    },
  }
}

export type Store = Awaited<ReturnType<typeof openStore>>
