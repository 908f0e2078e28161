// The first step of a host: finds out which host this machine is, and gets back the records that it
// has lost, before anything is scheduled. An unchanged machine with intact files waits for nothing.

import type { SharedTables } from '../../agent/cluster/shared-tables.ts'
import { describeMachine, type LocalEngine } from '../../agent/node/local-node.ts'
import { CLUSTER_STATE_FILE, SERVICES_FILE, TUNNEL_PEERS_FILE } from '../../agent/node/paths.ts'
import { STATE_TABLE } from '../../cluster/catalog/tags.ts'
import { readPeers } from '../../cluster/partition/peers-file.ts'
import { STATE_DIR } from '../../cluster/secret/secret-file.ts'
import type { TableEntry } from '../../cluster/store/entry.ts'
import { openTable, readTableFile, type TableFile } from '../../cluster/store/table-file.ts'
import { hasChanged, isSameHardware, type Machine } from '../../lib/machine.ts'
import { listDamagedFiles } from '../../lib/state-file.ts'
import { deadlineSignal, monotonicNow } from '../../lib/time.ts'
import { loadKnownPeers } from '../../network/tunnel/known-peers.ts'
import { LABEL } from '../../runtime/labels.ts'
import { readEngineHostId } from '../../runtime/replicas/host-network.ts'
import { openHostStore } from '../../runtime/replicas/host-store.ts'
import { hostCodec } from '../../scheduler/records/kinds.ts'
import { SCHEDULER_RETENTION } from '../../scheduler/records/retention.ts'
import { createStateDecoder } from '../../scheduler/records/state-reader.ts'
import { keepUsableEntries } from '../../scheduler/records/usable-entries.ts'
import type { Settings } from '../../spec/types.ts'
import { awaitMembership, type MembershipSources } from './membership.ts'
import { recoverHostId } from './recover-id.ts'
import { judgeArrival, rankTags } from './standing.ts'

export type IdentityOptions = MembershipSources & {
  settings: Pick<Settings, 'peers' | 'token'>
  records: Pick<SharedTables, 'setTags' | 'fetchRecords'>
  onProblem(topic: string, problem: string | undefined): void
  signal: AbortSignal
}

/** As long as the scheduler waits for the other hosts after a power cut. */
const REFILL_TIMEOUT_MS = 20_000

const CHECKING_MESSAGE =
  'this machine has changed, so it starts no replica until it has seen that it is not a clone'

export const hasConfiguredPeer = ({ peers, token }: IdentityOptions['settings']): boolean =>
  peers.length > 0 || token !== undefined

const decodeHosts = (entries: readonly TableEntry[]) => createStateDecoder()(entries).hosts

/** The saved `standing` of the result says whether this machine may act as the host. */
export const openHostIdentity = async (options: IdentityOptions) => {
  const { boot, engine, records, signal } = options
  const [store, file, machine] = await Promise.all([
    openHostStore(SERVICES_FILE),
    readTableFile(CLUSTER_STATE_FILE, keepUsableEntries),
    describeMachine(boot),
  ])
  const savedId = store.current().id ?? file.writer
  const hosts = decodeHosts(file.records)
  let self = savedId ?? (await findId(options, file.records, machine))

  const before = store.current().machine ?? hosts.get(self)?.machine
  if (hasChanged(before, machine) || (savedId === undefined && (await hasReplicas(engine)))) {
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
    const since = monotonicNow()
    options.onProblem('identity', CHECKING_MESSAGE)
    const verdict = await awaitMembership(
      options,
      (membership) => judgeArrival(arrival, membership, monotonicNow() - since),
      signal,
    )
    options.onProblem('identity', undefined)
    if (verdict === 'clone') await store.change({ id: self, standing: 'clone' })
  }
  signal.throwIfAborted()

  let refilled: TableEntry[] | undefined
  if (store.current().standing !== 'clone') {
    records.setTags(rankTags(store.current()))
    if ((await lacksRecords(file, savedId)) && (await expectsPeers(options, hosts.size))) {
      refilled = await refill(options, self)
      signal.throwIfAborted()
      self = savedId ?? (await findId(options, [...file.records, ...(refilled ?? [])], machine))
    }
  }
  const [table] = await Promise.all([
    openTable(file, self, { retention: SCHEDULER_RETENTION }),
    store.change({ id: self, ...(store.current().standing === undefined && { machine }) }),
  ])
  if (refilled) table.merge(refilled)
  return { self, machine, store, table, isNew: savedId === undefined }
}

export type HostIdentity = Awaited<ReturnType<typeof openHostIdentity>>

/** The network `serfnode` outlives a node without a volume. */
const findId = async (
  { boot, engine, catalog }: IdentityOptions,
  entries: readonly TableEntry[],
  machine: Machine,
): Promise<string> => {
  const engineId = await readEngineHostId(engine.docker)
  const taken = catalog
    .snapshot()
    .members.flatMap(({ addr, status, tags }) =>
      status === 'alive' && addr !== boot.serf_ip ? (tags[STATE_TABLE] ?? []) : [],
    )
  return recoverHostId({ hosts: decodeHosts(entries), machine, engineId, taken: new Set(taken) })
}

/** An engine with replicas was a host before, perhaps on another machine. */
const hasReplicas = async ({ docker }: LocalEngine): Promise<boolean> =>
  (await docker.listContainers({ all: true, labels: [LABEL.replica] })).length > 0

/** The answer must hold even if the agent was restarted after it set a file aside. */
const lacksRecords = async (file: TableFile, savedId: string | undefined): Promise<boolean> => {
  if (file.isDamaged) return true
  if (savedId !== undefined) return !file.records.some(({ key }) => key === hostCodec.key(savedId))
  const damaged = await listDamagedFiles(STATE_DIR)
  return damaged.some(({ path }) => path === SERVICES_FILE || path === CLUSTER_STATE_FILE)
}

/** Any one of these files may be the damaged one. */
const expectsPeers = async (
  { settings, boot }: IdentityOptions,
  savedHosts: number,
): Promise<boolean> =>
  savedHosts > 1 ||
  hasConfiguredPeer(settings) ||
  Object.keys(await loadKnownPeers(TUNNEL_PEERS_FILE)).length > 0 ||
  (boot.reach === 'hosts' && (await readPeers()).some(({ addr }) => addr !== boot.serf_ip))

/**
 * The host's own record comes back with the others. Writing a new one first would overwrite its
 * claims, and other hosts would start the replicas that had ended here.
 */
const refill = (options: IdentityOptions, self: string): Promise<TableEntry[] | undefined> => {
  const { records, signal } = options
  // Hosts answer only a member that says which host it is, and keep its replicas for it meanwhile.
  records.setTags({ [STATE_TABLE]: self })
  const until = deadlineSignal(REFILL_TIMEOUT_MS, signal)
  return awaitMembership(options, () => records.fetchRecords(STATE_TABLE, until), until)
}
