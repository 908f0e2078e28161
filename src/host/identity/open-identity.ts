// The first step of a host: finds out which host this machine is, and gets back the records that it
// has lost, before anything is scheduled. An unchanged machine with intact files waits for nothing.

import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import type { TableEntry } from '../../cluster/store/entry.ts'
import type { PersistedTable, TableFile } from '../../cluster/store/table-file.ts'
import { hasChanged, isSameHardware, type Machine } from '../../lib/machine.ts'
import { deadlineSignal } from '../../lib/time.ts'
import type { HostStore } from '../../runtime/replicas/host-store.ts'
import { hostCodec } from '../../scheduler/records/kinds.ts'
import { createStateDecoder } from '../../scheduler/records/state-reader.ts'
import type { HostRecord } from '../../scheduler/state.ts'
import type { ProblemReporter } from '../environment.ts'
import { awaitMembership, type MembershipSources } from './membership.ts'
import { judgeArrival, rankTags } from './standing.ts'

/** The cluster as a host sees it, and how the host shows there who it is. */
export type IdentityCluster = MembershipSources & {
  /** Undefined removes a tag. */
  setTags(changes: Readonly<Record<string, string | undefined>>): void
  /** All entries of a few peers. Undefined if none has answered. */
  fetchRecords(tableName: string, signal: AbortSignal): Promise<TableEntry[] | undefined>
}

export type IdentityStorage = {
  store: HostStore
  file: Pick<TableFile, 'records' | 'isDamaged' | 'writer'>
  openTable(self: string): Promise<PersistedTable>
  /** Whether the store or the table was set aside as damaged, also by an earlier agent. */
  hasDamagedFiles(): Promise<boolean>
  /** Whether any other file names another machine. */
  remembersPeers(): Promise<boolean>
}

type IdentityOptions = {
  cluster: IdentityCluster
  storage: IdentityStorage
  /** An engine with replicas was a host before, perhaps on another machine. */
  engine: { readHostId(): Promise<string>; hasReplicas(): Promise<boolean> }
  machine: Machine
  /** The node was configured to join a cluster. */
  hasPeer: boolean
  now(): number
  onProblem: ProblemReporter
  signal: AbortSignal
}

/** As long as the scheduler waits for the other hosts after a power cut. */
const REFILL_TIMEOUT_MS = 20_000

const CHECKING_MESSAGE =
  'this machine has changed, so it starts no replica until it has seen that it is not a clone'

type IdEvidence = {
  hosts: ReadonlyMap<string, Pick<HostRecord, 'name' | 'machine'>>
  machine: Machine
  /** The id that a new host would get on this engine. Most hosts still have it. */
  engineId: string
  /** The ids of the hosts that are members on other machines now. */
  taken: ReadonlySet<string>
}

const decodeHosts = (entries: readonly TableEntry[]) => createStateDecoder()(entries).hosts

/** The saved `standing` of the result says whether this machine may act as the host. */
export const openHostIdentity = async (options: IdentityOptions) => {
  const { cluster, storage, engine, machine, now, signal } = options
  const { boot } = cluster
  const { store, file } = storage
  const savedId = store.current().id ?? file.writer
  const hosts = decodeHosts(file.records)
  let self = savedId ?? (await findId(options, file.records))

  const before = store.current().machine ?? hosts.get(self)?.machine
  if (hasChanged(before, machine) || (savedId === undefined && (await engine.hasReplicas()))) {
    if (store.current().standing === undefined) await store.change({ standing: 'unconfirmed' })
  }
  // A node whose address has changed under it has replicas that run, and must not keep them waiting.
  if (store.current().standing === 'unconfirmed' && !boot.isRenamed) {
    const arrival = {
      self: { id: boot.id, addr: boot.serf_ip },
      hostId: self,
      expectsPeers: await expectsPeers(options, hosts.size),
      mayBeCopy: before !== undefined && !isSameHardware(before, machine),
    }
    const since = now()
    options.onProblem('identity', CHECKING_MESSAGE)
    const verdict = await awaitMembership(
      cluster,
      (membership) => judgeArrival(arrival, membership, now() - since),
      signal,
    )
    options.onProblem('identity', undefined)
    if (verdict === 'clone') await store.change({ id: self, standing: 'clone' })
  }
  signal.throwIfAborted()

  let refilled: TableEntry[] | undefined
  if (store.current().standing !== 'clone') {
    cluster.setTags(rankTags(store.current()))
    if ((await lacksRecords(storage, savedId)) && (await expectsPeers(options, hosts.size))) {
      refilled = await refill(options, self)
      signal.throwIfAborted()
      self = savedId ?? (await findId(options, [...file.records, ...(refilled ?? [])]))
    }
  }
  const [table] = await Promise.all([
    storage.openTable(self),
    store.change({ id: self, ...(store.current().standing === undefined && { machine }) }),
  ])
  if (refilled) table.merge(refilled)
  return { self, machine, store, table, isNew: savedId === undefined }
}

export type HostIdentity = Awaited<ReturnType<typeof openHostIdentity>>

/** The network `serfnode` outlives a node without a volume. */
const findId = async (
  { cluster: { boot, catalog }, engine, machine }: IdentityOptions,
  entries: readonly TableEntry[],
): Promise<string> => {
  const engineId = await engine.readHostId()
  const taken = catalog
    .snapshot()
    .members.flatMap(({ addr, status, tags }) =>
      status === 'alive' && addr !== boot.serf_ip ? (tags[STATE_TABLE] ?? []) : [],
    )
  return recoverHostId({ hosts: decodeHosts(entries), machine, engineId, taken: new Set(taken) })
}

const lacksRecords = async (
  { file, hasDamagedFiles }: IdentityStorage,
  savedId: string | undefined,
): Promise<boolean> => {
  if (file.isDamaged) return true
  if (savedId !== undefined) return !file.records.some(({ key }) => key === hostCodec.key(savedId))
  return hasDamagedFiles()
}

/** Any one file may be the damaged one. */
const expectsPeers = async (
  { hasPeer, storage }: IdentityOptions,
  savedHosts: number,
): Promise<boolean> => savedHosts > 1 || hasPeer || storage.remembersPeers()

/**
 * The host's own record comes back with the others. Writing a new one first would overwrite its
 * claims, and other hosts would start the replicas that had ended here.
 */
const refill = (options: IdentityOptions, self: string): Promise<TableEntry[] | undefined> => {
  const { cluster, signal } = options
  // Hosts answer only a member that says which host it is, and keep its replicas for it meanwhile.
  cluster.setTags({ [STATE_TABLE]: self })
  const until = deadlineSignal(REFILL_TIMEOUT_MS, signal)
  return awaitMembership(cluster, () => cluster.fetchRecords(STATE_TABLE, until), until)
}

/** Finds a host that has lost its id among the records. A match by name counts only if it is unique. */
export const recoverHostId = ({ hosts, machine, engineId, taken }: IdEvidence): string => {
  const free = [...hosts].filter(([id]) => !taken.has(id))
  if (free.some(([id]) => id === engineId)) return engineId
  const [match, another] = free.filter(
    ([, host]) => host.name === machine.name && !hasChanged(host.machine, machine),
  )
  return match && !another ? match[0] : engineId
}
