import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { createKv } from '../../cluster/store/kv.ts'
import { followPeers, peersToFollow } from '../../cluster/store/replication.ts'
import { openTable, type PersistedTable } from '../../cluster/store/table-file.ts'
import { runOnEachChange } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { pause } from '../../lib/time.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { BootRecord } from '../node/boot.ts'
import { KV_FILE } from '../node/paths.ts'

export type SharedTablesOptions = {
  boot: BootRecord
  catalog: Catalog
  channel: Pick<PeerChannel, 'fetch'>
  /** The tags by which others know which tables this node has. */
  onTables(tags: Readonly<Record<string, string>>): void
  onProblem(topic: string, problem: string | undefined): void
  signal: AbortSignal
}

/** Each write holds up the engine, which has the same disk. What a person asks for is saved at once. */
const SAVE_MS = 1_000
const MOST_BYTES = 128 * 1024 * 1024

/** The tables that this node shares with others. One that nobody has written to costs nothing. */
export const createSharedTables = async (options: SharedTablesOptions) => {
  const { boot, catalog, channel, onProblem } = options
  const tables = new Map<string, PersistedTable>()
  const silences = new Map<string, string>()
  let tags: Record<string, string> = {}

  /** Shares a table with all members that have the tag `name`, and keeps it on the disk, until the signal aborts. */
  const share = async (
    name: string,
    table: PersistedTable,
    tag: string,
    signal: AbortSignal,
  ): Promise<void> => {
    tables.set(name, table)
    const peers = () =>
      catalog
        .snapshot()
        .members.filter(
          ({ id, status, tags }) => tags[name] && status === 'alive' && id !== boot.id,
        )
    const follow = followPeers({
      ask: async (peer, index, until) => {
        const member = peers().find(({ id }) => id === peer)
        if (!member) throw new Error('it is gone')
        const path = `/v1/records/${name}${index ? `?since=${encodeURIComponent(index)}` : ''}`
        return JSON.parse(String(await channel.fetch(member, path, MOST_BYTES, until)))
      },
      onProblem: (peer, problem) => {
        const text =
          problem && `no records come from ${peer}: ${problem}; let that TCP port through`
        if (text) silences.set(`${name} ${peer}`, text)
        else silences.delete(`${name} ${peer}`)
        onProblem(`${name} ${peer}`, text)
      },
      table,
      signal,
    })
    const keep = async (): Promise<void> => {
      if (tags[name] === undefined && table.all().length > 0) {
        tags = { ...tags, [name]: tag }
        options.onTables(tags)
      }
      const problem = await table.save().then(() => undefined, describeError)
      onProblem(name, problem && `records cannot be saved: ${problem}`)
      if (tags[name] !== undefined) await pause(SAVE_MS, signal)
    }
    const choose = (): void => {
      const ids = peers().map(({ id }) => id)
      follow(peersToFollow(boot.id, ids))
    }
    await Promise.all([
      runOnEachChange(table.changes(signal), keep),
      runOnEachChange(catalog.changes(signal), choose),
    ])
  }

  const kv = await openTable(KV_FILE, boot.name)
  return {
    kv: createKv(kv),
    table: (name: string): PersistedTable | undefined => tables.get(name),
    share,
    /** Why a table lacks the news of a live member. */
    silence: (name: string): string | undefined =>
      [...silences].find(([key]) => key.startsWith(`${name} `))?.[1],
    run: (): Promise<void> => share('kv', kv, '1', options.signal),
  }
}

export type SharedTables = Awaited<ReturnType<typeof createSharedTables>>
