import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { Member } from '../../cluster/catalog/member.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import type { BlameOverload } from '../../cluster/diagnostics/overload-advice.ts'
import type { TableEntry } from '../../cluster/store/entry.ts'
import { filterTable, type PeerFilter } from '../../cluster/store/filter-table.ts'
import { createKv } from '../../cluster/store/kv.ts'
import { followPeers, parseChanges, peersToFollow } from '../../cluster/store/replication.ts'
import { openTable, type PersistedTable, readTableFile } from '../../cluster/store/table-file.ts'
import { runOnEachChange, runTogether } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { createNotifier } from '../../lib/feed.ts'
import { deadlineSignal, pause } from '../../lib/time.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { BootRecord } from '../node/boot.ts'
import { KV_FILE } from '../node/paths.ts'

type SharedTablesOptions = {
  boot: BootRecord
  catalog: Catalog
  channel: Pick<PeerChannel, 'fetch'>
  peerFilter(): PeerFilter
  /** Publishes the member tags that tell peers which tables this node has. */
  onTables(tags: Readonly<Record<string, string>>): void
  onProblem(topic: string, problem: string | undefined): void
  kvFile?: string
  signal: AbortSignal
}

/** Each save slows the engine, which uses the same disk. A user's change is saved at once, elsewhere. */
const SAVE_INTERVAL_MS = 1_000
const PURGE_INTERVAL_MS = 3_600_000
const FETCH_TIMEOUT_MS = 10_000
const MAX_RESPONSE_BYTES = 128 * 1024 * 1024

/** The tables that this node replicates. A table that nobody has written to costs nothing. */
export const createSharedTables = async (options: SharedTablesOptions) => {
  const { boot, catalog, channel, onProblem, kvFile = KV_FILE } = options
  const tables = new Map<string, PersistedTable>()
  const syncProblems = new Map<string, string>()
  const filterChanges = createNotifier()
  let tags: Record<string, string> = {}

  /** Undefined removes a tag. */
  const setTags = (changes: Readonly<Record<string, string | undefined>>): void => {
    if (Object.entries(changes).every(([name, value]) => tags[name] === value)) return
    const entries = Object.entries({ ...tags, ...changes })
    tags = Object.fromEntries(
      entries.filter((tag): tag is [string, string] => tag[1] !== undefined),
    )
    options.onTables(tags)
  }

  const listPeers = (name: string): Member[] =>
    catalog
      .snapshot()
      .members.filter(({ id, status, tags }) => tags[name] && status === 'alive' && id !== boot.id)

  const fetchChanges = async (
    name: string,
    member: Member,
    index: string | undefined,
    signal: AbortSignal,
  ): Promise<unknown> => {
    const path = `/v1/records/${name}${index ? `?since=${encodeURIComponent(index)}` : ''}`
    return JSON.parse(String(await channel.fetch(member, path, MAX_RESPONSE_BYTES, signal)))
  }

  /** All entries of a few peers. Undefined if none has answered. */
  const fetchRecords = async (
    name: string,
    signal: AbortSignal,
  ): Promise<TableEntry[] | undefined> => {
    const peers = listPeers(name)
    const ids = peersToFollow(
      boot.id,
      peers.map(({ id }) => id),
    )
    const until = deadlineSignal(FETCH_TIMEOUT_MS, signal)
    const results = await Promise.allSettled(
      peers
        .filter(({ id }) => ids.includes(id))
        .map(async (member) => parseChanges(await fetchChanges(name, member, undefined, until))),
    )
    const answers = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
    return answers.length > 0 ? answers.flatMap(({ records }) => records) : undefined
  }

  const blameOverload: BlameOverload = async (memberIds) =>
    (await import('./blame-overload.ts')).blameOverload(
      memberIds,
      tables.get(STATE_TABLE)?.records(),
    )

  /** Replicates a table with all members that have the tag `name`, and saves it, until the signal aborts. */
  const share = async (
    name: string,
    table: PersistedTable,
    tag: string,
    stop: AbortSignal,
  ): Promise<void> => {
    tables.set(name, table)
    const peers = () => listPeers(name)
    const createFollower = (signal: AbortSignal) =>
      followPeers({
        poll: async (peer, index, peerSignal) => {
          const member = peers().find(({ id }) => id === peer)
          if (!member) throw new Error('it is no longer a live member')
          return fetchChanges(name, member, index, peerSignal)
        },
        advise: async (peer) => {
          const member = peers().find(({ id }) => id === peer)
          const { adviseOnChannel } = await import('../../cluster/diagnostics/overload-advice.ts')
          return member && adviseOnChannel(member, { blameOverload, signal })
        },
        onProblem: (peer, problem) => {
          const message = problem && `cannot sync records from ${peer}: ${problem}`
          if (message) syncProblems.set(`${name} ${peer}`, message)
          else syncProblems.delete(`${name} ${peer}`)
          onProblem(`${name} ${peer}`, message)
        },
        table,
        signal,
      })
    const reportSaving = async (saving: Promise<void>): Promise<void> => {
      const problem = await saving.then(() => undefined, describeError)
      onProblem(name, problem && `cannot save records: ${problem}`)
    }
    const purgeRegularly = async (signal: AbortSignal): Promise<void> => {
      for (;;) {
        await pause(PURGE_INTERVAL_MS, signal)
        if (signal.aborted) return
        await reportSaving(table.purge())
      }
    }
    const advertiseAndSave = async (signal: AbortSignal): Promise<void> => {
      if (!table.isEmpty() && !signal.aborted) setTags({ [name]: tag })
      await reportSaving(table.save())
      if (tags[name] !== undefined) await pause(SAVE_INTERVAL_MS, signal)
    }
    const followSources = (signal: AbortSignal): Promise<void> => {
      const follow = createFollower(signal)
      const updatePeers = (): void => {
        const sources = options.peerFilter().sources(name, peers())
        const ids = sources.map(({ id }) => id)
        follow(peersToFollow(boot.id, ids))
      }
      return runTogether(signal, [
        (signal) => runOnEachChange(catalog.changes(signal), updatePeers),
        (signal) => runOnEachChange(filterChanges.changes(signal), updatePeers),
      ])
    }
    try {
      await runTogether(stop, [
        purgeRegularly,
        (signal) => runOnEachChange(table.changes(signal), () => advertiseAndSave(signal)),
        followSources,
      ])
    } finally {
      if (tables.get(name) === table) tables.delete(name)
    }
  }

  const kv = await openTable(await readTableFile(kvFile), boot.name)
  return {
    kv: createKv(kv),
    table: (name: string, peer?: string) => {
      const table = tables.get(name)
      if (!table || peer === undefined) return table
      return filterTable(table, () => options.peerFilter().standing(name, peer))
    },
    /** The entries of a table that is shared now, without its tombstones. */
    entries: (name: string): TableEntry[] | undefined => tables.get(name)?.records(),
    blameOverload,
    share,
    setTags,
    fetchRecords,
    /** Chooses again which peers to follow. */
    onFilterChange: filterChanges.notify,
    /** Why the table does not receive the changes of some live member. */
    syncProblem: (name: string): string | undefined =>
      [...syncProblems].find(([key]) => key.startsWith(`${name} `))?.[1],
    run: (): Promise<void> => share('kv', kv, '1', options.signal),
  }
}

export type SharedTables = Awaited<ReturnType<typeof createSharedTables>>
