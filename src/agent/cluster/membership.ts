import { existsSync } from 'node:fs'
import type { Catalog, ListedMember } from '../../cluster/catalog/catalog.ts'
import { encodeTags, type NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import type { LostMember } from '../../cluster/join/join-targets.ts'
import { fetchPorts } from '../../cluster/membership/fetch-ports.ts'
import type { SerfMessage } from '../../cluster/membership/follow-serf.ts'
import { queryMember } from '../../cluster/membership/query-member.ts'
import { createTagPublisher } from '../../cluster/membership/tag-publisher.ts'
import { loadSecret } from '../../cluster/secret/load-secret.ts'
import { type ClusterSecret, gossipKeys } from '../../cluster/secret/secret.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createSerialQueue, deferred } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { localAddresses } from '../../network/advertise/local-address.ts'
import type { Settings } from '../../spec/types.ts'
import type { BootRecord } from '../node/boot.ts'
import { STOPPING_FILE } from '../node/paths.ts'
import {
  hasSerfFiles,
  identifyListener,
  killSerf,
  startSerf,
  writeKeys,
  writeSerfFiles,
} from '../serf/serf-service.ts'
import { createSerfSession } from '../serf/serf-session.ts'
import type { EngineNodes } from './engine-nodes.ts'
import { createJoiner } from './joiner.ts'

export type MembershipOptions = {
  settings: Settings
  boot: BootRecord
  catalog: Catalog
  engineNodes: EngineNodes | undefined
  /** What serf is started with, unless it runs already. */
  facts(): NodeAdvertisement
  isAgentRestart: boolean
  /** How many members the agent before this one knew; 0 when the node has just started. */
  remembered: number
  /** A member as it is to be shown. */
  seen(listed: ListedMember): ListedMember
  /** Members that were there and are not, and did not leave. */
  lost(): readonly LostMember[]
  /** The cluster's secret, as soon as it is known; undefined where gossip is in the clear. */
  onSecret(secret: ClusterSecret | undefined): Promise<void>
  onWaiting(message: string): void
  /** A peer that cannot be joined, and undefined when it can again. */
  onPeerProblem(peer: string, problem: string | undefined): void
  /** This node's own answer to a query. */
  answer(name: string, payload: string): string | undefined
  /** Members whose ports are not all known, and undefined when there is none any more. */
  onPortsProblem(problem: string | undefined): void
  /** Serf answers, for the first time or again. */
  onUp(): void
  /** Serf does not answer any more. */
  onDown(): void
  onMessage(message: SerfMessage): void
  /** Every line of Serf's log; `isOld` when it was written before this agent connected. */
  onSerfLine(line: SerfLogLine, isOld: boolean): void
  log: Logger
  signal: AbortSignal
}

/** Connects serf with what makes this node a member: the secret, joining, its tags and ports. */
export const createMembership = (options: MembershipOptions) => {
  const { settings, boot, catalog, engineNodes, log, signal } = options
  let keys: readonly string[] | undefined
  let isFounder = false
  const up = deferred()

  // One at a time, because all of them write the same temporary file.
  const writing = createSerialQueue()

  const writeNow = async (tags: Record<string, string>): Promise<void> => {
    if (!keys) return
    const log_level = settings.log_level === 'debug' ? 'DEBUG' : 'WARN'
    await writeSerfFiles({
      ...boot,
      keys,
      tags,
      reconnect_ms: settings.reconnect_timeout,
      log_level,
    })
  }
  const write = (tags: Record<string, string>) => writing(() => writeNow(tags))
  const session = createSerfSession({
    port: boot.rpc_port,
    authKey: boot.rpcAuth,
    isAgentRestart: options.isAgentRestart,
    isFounder: () => isFounder,
    started: () => Number(options.facts().timestamp),
    apply: (members) => catalog.apply(members.map(options.seen)),
    update: (names, members) => catalog.update(names, members.map(options.seen)),
    // A new agent knows no members yet, while serf may have died together with the agent before it.
    othersAlive: () =>
      catalog.snapshot().version === 0 ? options.remembered : othersAlive(catalog, boot.id),
    joinNow: () => joining.now(),
    onConnected: async () => {
      // Before the tags, which take serf up to a second: until serf has joined it hears nothing new.
      joining.now()
      up.resolve()
      await teller.again()
      options.onUp()
    },
    onMessage: options.onMessage,
    onLogLine: options.onSerfLine,
    onLost: () => {
      catalog.markStale()
      options.onDown()
    },
    whoListens: identifyListener,
    killSerf,
    isLeaving: () => existsSync(STOPPING_FILE),
    log,
    signal,
  })
  const teller = createTagPublisher({
    write,
    send: (change) => session.tags(change),
    log,
  })
  const joining = createJoiner({
    self: boot.id,
    engine: engineNodes,
    settings,
    catalog,
    log,
    signal,
    up: up.promise,
    join: (addresses) => session.join(addresses),
    lost: options.lost,
    onProblem: options.onPeerProblem,
  })
  const fetchAllPorts = (): Promise<void> =>
    fetchPorts({
      self: boot.id,
      // While serf is away no member can be asked, and none is to blame.
      wanted: () => (catalog.snapshot().stale ? [] : catalog.snapshot().incomplete),
      changes: (until) => catalog.changes(until),
      ask: async (id, payload, until) => {
        if (id !== boot.id) {
          return queryMember(session.commands(), { id, name: 'ports', payload }, until)
        }
        const answer = options.answer('ports', payload)
        return answer === undefined ? undefined : Buffer.from(answer)
      },
      learn: catalog.learn,
      members: () => catalog.snapshot().counts.alive,
      onProblem: options.onPortsProblem,
      log,
      signal,
    })

  return {
    session,
    publish: teller.publish,
    /** As `tell`, but does nothing before the first `tell`. */
    republish: teller.republish,
    seeds: joining.seeds,
    /** Writes the keys that serf starts with when it is restarted. */
    useKeys: (next: readonly string[]): Promise<void> => {
      keys = next
      return writing(() => writeKeys(next))
    },
    joinNow: joining.now,
    /** Each runs until the signal aborts, and may be run again when it fails. */
    parts: {
      serf: async (): Promise<void> => {
        const secret = await loadSecret({
          settings,
          own: boot,
          ownAddresses: localAddresses,
          engine: engineNodes,
          onWaiting: options.onWaiting,
          log,
          signal,
        })
        await options.onSecret(secret)
        isFounder = secret?.from === 'founded'
        keys = secret ? gossipKeys(secret) : []
        // A serf that is already running keeps its tags until this agent knows whether the children run.
        if (!options.isAgentRestart || !hasSerfFiles())
          await write(encodeTags(options.facts()).tags)
        await startSerf()
        await session.run()
      },
      join: joining.run,
      ports: fetchAllPorts,
    },
  }
}

export type Membership = ReturnType<typeof createMembership>

const othersAlive = (catalog: Catalog, self: string): number =>
  catalog.snapshot().members.filter(({ id, status }) => id !== self && status === 'alive').length
