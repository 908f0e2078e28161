import { createSerialQueue } from '../../lib/async.ts'
import { SerfnodeError } from '../../lib/errors.ts'
import { readFileIfExists, writeDurable } from '../../lib/files.ts'
import type { ExportAddresses } from '../../network/topology/router-context.ts'

/** What a host saves for itself: its id in the cluster, and the addresses that it has assigned. */
type HostStoreData = {
  id?: string
  /** At the node's proxy, by service or role. */
  addresses: Readonly<Record<string, string>>
  /** By service key. */
  linkAddresses?: Readonly<Record<string, string>>
  exportAddresses?: ExportAddresses
  usesProxy?: boolean
}

type HostStoreFile = HostStoreData & { format: 1 }

export class HostStoreError extends SerfnodeError<'newer' | 'unavailable'> {}

/** Older releases save no `usesProxy`, and run the proxy for every address. */
export const wasProxyUsed = ({ usesProxy, addresses }: HostStoreData): boolean =>
  usesProxy ?? Object.keys(addresses).length > 0

/** A missing file counts as empty. */
export const openHostStore = async (path: string) => {
  const text = await readFileIfExists(path)
  const saved = text === undefined ? undefined : (JSON.parse(text) as HostStoreFile)
  if (saved && saved.format !== 1) {
    throw new HostStoreError(
      'newer',
      `${path} was written by a newer version of Serfnode; install it`,
    )
  }
  let data: HostStoreData = saved ?? { addresses: {} }
  const enqueue = createSerialQueue()
  return {
    current: (): HostStoreData => data,
    /** Takes effect at once, and resolves when the change is on disk. */
    change: (changes: Partial<HostStoreData>): Promise<void> => {
      data = { ...data, ...changes }
      return enqueue(() =>
        writeDurable(path, JSON.stringify({ format: 1, ...data } satisfies HostStoreFile), 0o600),
      )
    },
  }
}

export type HostStore = Awaited<ReturnType<typeof openHostStore>>
