import { existsSync } from 'node:fs'
import type { Catalog } from '../../cluster/catalog/catalog.ts'
import { encodeTags, type NodeAdvertisement } from '../../cluster/catalog/tags.ts'
import { fetchPorts } from '../../cluster/membership/fetch-ports.ts'
import type { SerfUserMessage } from '../../cluster/membership/follow-serf.ts'
import { queryMember } from '../../cluster/membership/query-member.ts'
import { createTagPublisher } from '../../cluster/membership/tag-publisher.ts'
import type { AcquiredSecret } from '../../cluster/secret/acquire-secret.ts'
import { loadSecret } from '../../cluster/secret/load-secret.ts'
import { gossipKeys } from '../../cluster/secret/secret.ts'
import type { SerfConnection } from '../../drivers/serf/client.ts'
import type { SerfLogLine } from '../../drivers/serf/log-line.ts'
import { createSerialQueue, deferred } from '../../lib/async.ts'
import { pause } from '../../lib/time.ts'
import { localAddresses } from '../../network/advertise/local-address.ts'
import { STOPPING_FILE } from '../node/paths.ts'
import { regroup } from '../serf/regroup.ts'
import {
  hasSerfFiles,
  identifyListener,
  killSerf,
  startSerf,
  stopSerf,
  writeKeys,
  writeSerfFiles,
} from '../serf/serf-service.ts'
import { createSerfSession } from '../serf/serf-session.ts'
import type { NodeContext } from '../wiring/node-context.ts'
import type { EngineNodes } from './engine-nodes.ts'
import { createJoiner } from './joiner.ts'
import type { NodePartition } from './partition.ts'

type MembershipOptions = Pick<NodeContext, 'settings' | 'boot' | 'catalog' | 'log' | 'signal'> & {
  engineNodes: EngineNodes | undefined
  /** The advertisement that Serf starts with, unless it is already running. */
  advertisement(): NodeAdvertisement
  isAgentRestart: boolean
  /** How many members the previous agent knew, or 0 if the node has just started. */
  remembered: number
  partition: Pick<NodePartition, 'filterMember' | 'lost' | 'departedAddresses'>
  /** Called with the cluster secret as soon as it is known, or with undefined in insecure mode. */
  onSecret(secret: AcquiredSecret | undefined): Promise<void>
  onWaiting(message: string): void
  /** Called when a peer cannot be joined, and with undefined once it can. */
  onPeerProblem(peer: string, problem: string | undefined): void
  /** Answers a query locally. */
  answer(name: string, payload: string): string | undefined
  /** Called when some members' ports cannot be fetched, and with undefined once they can. */
  onPortsProblem(problem: string | undefined): void
  /** Called whenever Serf starts to answer. */
  onUp(): void
  /** Called when Serf stops answering. */
  onDown(): void
  onMessage(message: SerfUserMessage): void
  /** Receives each line of Serf's log. `isOld` marks lines from before this agent connected. */
  onSerfLine(line: SerfLogLine, isOld: boolean): void
}

const RESTART_TIMEOUT_MS = 20_000

/** Makes this node a member: gets the secret, starts Serf, joins, and publishes tags and ports. */
export const createMembership = (options: MembershipOptions) => {
  const { settings, boot, catalog, engineNodes, partition, log, signal } = options
  let keys: readonly string[] | undefined
  let isFounder = false
  let hasLeft = false
  let restart: { companions: readonly string[]; done(): void } | undefined
  const up = deferred()

  // Serialised, because all writes use the same temporary file.
  const serializeWrite = createSerialQueue()

  const writeConfig = async (tags: Record<string, string>): Promise<void> => {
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
  const write = (tags: Record<string, string>) => serializeWrite(() => writeConfig(tags))
  const useKeys = (next: readonly string[]): Promise<void> => {
    keys = next
    return serializeWrite(() => writeKeys(next))
  }
  const finishRestart = async (serf: Pick<SerfConnection, 'members'>): Promise<void> => {
    const current = restart
    if (!current) return
    await regroup(current.companions, { members: () => serf.members(), join: session.join, signal })
    current.done()
  }
  const session = createSerfSession({
    port: boot.rpc_port,
    authKey: boot.rpcAuth,
    isAgentRestart: options.isAgentRestart,
    isFounder: () => isFounder,
    started: () => Number(options.advertisement().timestamp),
    apply: (members) => catalog.apply(members.map(partition.filterMember)),
    update: (names, members) => catalog.update(names, members.map(partition.filterMember)),
    // A restarted agent knows no members yet, and Serf may have died along with the previous agent.
    othersAlive: () =>
      catalog.snapshot().version === 0 ? options.remembered : countOtherAlive(catalog, boot.id),
    joinNow: () => joiner.now(),
    onConnected: async (serf): Promise<void> => {
      // Join before sending the tags, which can take a second: Serf receives nothing until it has joined.
      joiner.now()
      up.resolve()
      const published = tagPublisher.flush()
      // The previous agent's Serf has nearly the same tags, so its members are read without that wait.
      const isAdopted = options.isAgentRestart && catalog.snapshot().version === 0
      await Promise.all([isAdopted || published, finishRestart(serf)])
      options.onUp()
    },
    onMessage: options.onMessage,
    onLogLine: options.onSerfLine,
    onLost: () => {
      catalog.markStale()
      if (!hasLeft && !restart) options.onDown()
    },
    identifyListener,
    killSerf,
    isLeaving: () => hasLeft || restart !== undefined || existsSync(STOPPING_FILE),
    log,
    signal,
  })
  const tagPublisher = createTagPublisher({
    write,
    send: (change) => session.tags(change),
    log,
  })
  const joiner = createJoiner({
    self: boot.id,
    engine: engineNodes,
    settings,
    catalog,
    log,
    signal,
    up: up.promise,
    join: (addresses) => session.join(addresses),
    lost: partition.lost,
    departedAddresses: partition.departedAddresses,
    onProblem: options.onPeerProblem,
  })
  const fetchAllPorts = (): Promise<void> =>
    fetchPorts({
      self: boot.id,
      // While Serf is down, no member can be queried and none should be blamed.
      listIncomplete: () => (catalog.snapshot().stale ? [] : catalog.snapshot().incomplete),
      changes: (until) => catalog.changes(until),
      query: async (id, payload, until) => {
        if (id !== boot.id) {
          return queryMember(session.commands(), { id, name: 'ports', payload }, until)
        }
        const answer = options.answer('ports', payload)
        return answer === undefined ? undefined : Buffer.from(answer)
      },
      completePorts: catalog.completePorts,
      members: () => catalog.snapshot().counts.alive,
      onProblem: options.onPortsProblem,
      log,
      signal,
    })

  return {
    session,
    publish: tagPublisher.publish,
    /** Like `publish`, but does nothing before the first `publish`. */
    republish: tagPublisher.republish,
    seeds: joiner.seeds,
    /** Sets the keys that Serf will start with after a restart. */
    useKeys,
    /**
     * Restarts Serf with other keys. Resolves when it has joined the `companions`, the gossip
     * addresses of the members that do the same, or has given up on them.
     */
    restartSerf: async (next: readonly string[], companions: readonly string[]): Promise<void> => {
      await up.promise
      await useKeys(next)
      if (hasLeft) return
      const { promise, resolve } = deferred<true>()
      restart = { companions, done: () => resolve(true) }
      try {
        await killSerf()
        const isBack = await Promise.race([promise, pause(RESTART_TIMEOUT_MS, signal)])
        if (!isBack) options.onDown()
      } finally {
        restart = undefined
      }
    },
    joinNow: joiner.now,
    /** Makes Serf list a failed member as left, on all nodes. */
    forceLeave: (id: string): Promise<void> =>
      session.withConnection((serf) => serf.forceLeave(id)),
    /** Leaves the cluster until the agent starts again. */
    leave: async (): Promise<void> => {
      await up.promise
      hasLeft = true
      await stopSerf()
    },
    /** Each runs until the signal aborts, and may be restarted after a failure. */
    components: {
      serf: async (): Promise<void> => {
        const secret = await loadSecret({
          settings,
          own: boot,
          localAddresses,
          engine: engineNodes,
          onWaiting: options.onWaiting,
          log,
          signal,
        })
        await options.onSecret(secret)
        isFounder = secret?.from === 'founded'
        keys = secret ? gossipKeys(secret) : []
        // A running Serf keeps its tags until this agent knows whether the children are up.
        if (!options.isAgentRestart || !hasSerfFiles())
          await write(encodeTags(options.advertisement()).tags)
        await startSerf()
        await session.run()
      },
      join: joiner.run,
      ports: fetchAllPorts,
    },
  }
}

export type Membership = ReturnType<typeof createMembership>

const countOtherAlive = (catalog: Catalog, self: string): number =>
  catalog.snapshot().members.filter(({ id, status }) => id !== self && status === 'alive').length
