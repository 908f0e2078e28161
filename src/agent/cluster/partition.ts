import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { LostMember } from '../../cluster/join/join-targets.ts'
import { createFlapFilter } from '../../cluster/partition/flap-filter.ts'
import type { KnownMember } from '../../cluster/partition/known-members.ts'
import { createMemberTracker } from '../../cluster/partition/member-tracker.ts'
import type { Partition } from '../../cluster/partition/partition.ts'
import { createPartitionReporter } from '../../cluster/partition/partition-reporter.ts'
import { createPartitionWatcher } from '../../cluster/partition/partition-watcher.ts'
import type { Probe } from '../../cluster/rpc/probe.ts'
import { createProber } from '../../cluster/rpc/prober.ts'
import type { EventRecord, PartitionEvent } from '../../events/bus/types.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import { monotonicNow } from '../../lib/time.ts'
import { createPartitionFile } from './partition-file.ts'

export type NodePartitionOptions = {
  /** The member name of this node. */
  self: string
  isAgentRestart: boolean
  /** Members that were known when the node was stopped, or its agent was. */
  remembered: readonly KnownMember[]
  catalog: Pick<Catalog, 'snapshot' | 'changes' | 'doubt'>
  /** Asks the peer channel of a member. */
  probe: Probe
  /** Which members answer; absent: those that answer `probe`, or at the port of their gossip. */
  probes?: ReturnType<typeof createProber>
  /** The events of this node so far. */
  records(): readonly EventRecord[]
  /** Takes an event for the handlers. */
  tell(event: PartitionEvent): void
  show(partition: Partition): void
  /** A member that was missing answers: now is the time to join. */
  onAnswer(): void
  save(text: string): Promise<void>
  log: Logger
  signal: AbortSignal
  path?: string
}

const GOSSIP_MS = 1_000

/** Connects what sees that members are missing with everything that has to know it. */
export const createNodePartition = (options: NodePartitionOptions) => {
  const { catalog, log, signal, path } = options
  const memory = createMemberTracker(options)
  const probes =
    options.probes ??
    createProber<KnownMember>({
      members: memory.counted,
      channel: options.probe,
      gossip: ({ addr, port }, until) => canConnectTcp(joinHostPort(addr, port), GOSSIP_MS, until),
      signal,
    })
  const watch = createPartitionWatcher({
    catalog,
    memory,
    probes,
    log,
    signal,
    show: options.show,
    write: createPartitionFile({ log, ...(path && { path }) }),
    report: createPartitionReporter({ ...options, report: options.tell }),
    onAnswer: options.onAnswer,
  })
  const statusOf = (name: string) =>
    catalog.snapshot().members.find(({ id }) => id === name)?.status
  return {
    probes,
    /** A member that Serf lists, as it is to be shown. */
    seen: createFlapFilter({
      hasFailed: (name) => statusOf(name) === 'failed',
      probes,
      now: monotonicNow,
    }),
    /** Members that are there, or were and did not leave. */
    known: (): Iterable<KnownMember> => memory.known().values(),
    /** Members that were there and are not, and did not leave. */
    lost: (): LostMember[] => memory.lost(),
    /** A line of Serf's log. */
    line: watch.line,
    /** As `bury` of the catalog: the engine has seen the nodes at these places end. */
    died: (places: readonly string[], until: number): void => {
      memory.died(places, until)
      watch.wake()
    },
    /** Each runs until the signal aborts, and may be run again when it fails. */
    parts: { probes: probes.run, split: watch.run, peers: memory.keepSaved },
  }
}

export type NodePartition = ReturnType<typeof createNodePartition>
