import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { LostMember } from '../../cluster/join/join-targets.ts'
import type { DepartureTest } from '../../cluster/partition/departed-members.ts'
import { createFlapFilter } from '../../cluster/partition/flap-filter.ts'
import type { KnownMember } from '../../cluster/partition/known-members.ts'
import { createMemberTracker } from '../../cluster/partition/member-tracker.ts'
import type { Partition } from '../../cluster/partition/partition.ts'
import { createPartitionReporter } from '../../cluster/partition/partition-reporter.ts'
import { createPartitionWatcher } from '../../cluster/partition/partition-watcher.ts'
import type { Probe } from '../../cluster/rpc/probe.ts'
import { createProber } from '../../cluster/rpc/prober.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import type { EventRecord, PartitionEvent } from '../../events/bus/types.ts'
import { hasContent } from '../../events/files/has-content.ts'
import { describeError } from '../../lib/errors.ts'
import { createFeed } from '../../lib/feed.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import { replaceFile } from '../../lib/files.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import { monotonicNow } from '../../lib/time.ts'
import { SHARED_DIR } from '../node/paths.ts'

export type NodePartitionOptions = {
  /** The member name of this node. */
  self: string
  isAgentRestart: boolean
  /** The members that were known when the node or its agent last stopped. */
  remembered: readonly KnownMember[]
  catalog: Pick<Catalog, 'snapshot' | 'changes' | 'setSuspected'>
  /** Probes a member's peer channel. */
  probe: Probe
  /** Replaces the default prober, which uses `probe` and the gossip port. */
  probes?: ReturnType<typeof createProber>
  /** This node's event history. */
  history(): readonly EventRecord[]
  /** Emits an event to the handlers. */
  emit(event: PartitionEvent): void
  onChange(partition: Partition): void
  /** Called when a missing member answers a probe, which is the moment to join it. */
  onAnswer(): void
  save(text: string): Promise<void>
  log: Logger
  signal: AbortSignal
  path?: string
}

/** Since Serf last suspected a member, or reported a change of one. */
const CALM_AFTER_MS = 20_000
const GOSSIP_PROBE_TIMEOUT_MS = 1_000

const PARTITION_FILE = `${SHARED_DIR}/partition.json`

/** Wires partition detection to the catalog, the status, partition.json and the event bus. */
export const createNodePartition = (options: NodePartitionOptions) => {
  const { isAgentRestart, history, catalog, log, signal, path } = options
  const tracker = createMemberTracker(options)
  const suspicions = createFeed({ limit: 64, overflowItem: '' })
  let disturbedAt = monotonicNow()
  const probes =
    options.probes ??
    createProber<KnownMember>({
      members: tracker.counted,
      channel: options.probe,
      gossip: ({ addr, port }, until) =>
        canConnectTcp(joinHostPort(addr, port), GOSSIP_PROBE_TIMEOUT_MS, until),
      isCalm: () => monotonicNow() - disturbedAt > CALM_AFTER_MS,
      signal,
    })
  const watcher = createPartitionWatcher({
    catalog,
    tracker,
    probes,
    log,
    signal,
    onChange: options.onChange,
    ...createPartitionFile({ log, ...(path && { path }) }),
    report: createPartitionReporter({ isAgentRestart, history, log, report: options.emit }),
    onAnswer: options.onAnswer,
  })
  const getStatus = (name: string) =>
    catalog.snapshot().members.find(({ id }) => id === name)?.status
  return {
    probes,
    /** Yields the name of each member whose probe by Serf has failed. */
    suspicions: suspicions.read,
    /** Keeps a flapping member failed before it enters the catalog. */
    filterMember: createFlapFilter({
      hasFailed: (name) => getStatus(name) === 'failed',
      probes,
      now: monotonicNow,
    }),
    /** Current members, and those that disappeared without leaving. */
    known: (): Iterable<KnownMember> => tracker.known().values(),
    /** Members that disappeared without leaving. */
    lost: (): LostMember[] => tracker.lost(),
    departedAddresses: tracker.departedAddresses,
    /** Keeps the members that pass the test out of partitions, joins and key rotations. */
    setDeparted: (hasDeparted: DepartureTest): void => {
      if (tracker.setDeparted(hasDeparted)) watcher.wake()
    },
    onSerfLine: (line: SerfLogLine): void => {
      if (line.type === 'suspect' || line.type === 'member') disturbedAt = monotonicNow()
      if (line.type === 'suspect') suspicions.publish([line.id])
      watcher.onSerfLine(line)
    },
    /** Like the catalog's `markDead`: the local engine saw the nodes at these addresses exit. */
    markDead: (addresses: readonly string[], diedAt: number): void => {
      tracker.markDead(addresses, diedAt)
      watcher.wake()
    },
    /** Each runs until the signal aborts, and may be restarted after a failure. */
    components: { probes: probes.run, partition: watcher.run, peers: tracker.persist },
  }
}

export type NodePartition = ReturnType<typeof createNodePartition>

/** Writes partition.json for the children if its content differs. Logs failures and never throws. */
const createPartitionFile = ({ log, path = PARTITION_FILE }: { log: Logger; path?: string }) => {
  const changeGuard = createFileChangeGuard([path])
  let last: Partition | undefined
  const write = async (partition: Partition): Promise<void> => {
    const isNew = partition !== last
    last = partition
    const ensureContent = async (): Promise<boolean> => {
      const text = Buffer.from(`${JSON.stringify(partition, null, 2)}\n`)
      const isCurrent = await hasContent(path, text)
      if (!isCurrent) await replaceFile(path, text)
      return isCurrent
    }
    await changeGuard.runIfChanged(ensureContent, { isNew }).catch((error: unknown) => {
      log.debug(
        { path, error: describeError(error) },
        'could not write partition.json, trying again',
      )
    })
  }
  return { write, watchFile: changeGuard.watch }
}
