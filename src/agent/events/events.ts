import type { Catalog } from '../../cluster/catalog/catalog.ts'
import type { LocalNodeState } from '../../cluster/catalog/local-node-state.ts'
import {
  createEventBus,
  type EventBusOptions,
  type EventBusSerf,
} from '../../events/bus/event-bus.ts'
import { countEvents } from '../../events/bus/event-counts.ts'
import type { EventHandlers } from '../../events/bus/types.ts'
import { untilJoined } from '../../events/bus/until-joined.ts'
import { deferred } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import type { ChildProcess } from '../../runtime/children/children-view.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { BootRecord } from '../node/boot.ts'

export type AgentEventsOptions = {
  boot: BootRecord
  isAgentRestart: boolean
  catalog: Catalog
  own: LocalNodeState
  /** The file of the history, which is kept as long as the container runs. */
  path: string
  /** The folder of large payloads. */
  bodies: string
  /** A function, because the session is made later: serf's messages come here. */
  session(): { commands(): EventBusSerf } & Pick<
    EventBusOptions,
    'respond' | 'isSettled' | 'mayReplayOldEvents'
  >
  handlers: EventHandlers
  /** Carries the payloads that are too large for gossip. */
  channel: Pick<PeerChannel, 'fetch' | 'isOpen'>
  log: Logger
  signal: AbortSignal
}

/** The node's events; the event `start` is raised when serf is up and all children run. */
export const createAgentEvents = (options: AgentEventsOptions) => {
  const { boot, isAgentRestart, catalog, own, session, handlers, log, signal } = options
  const events = createEventBus({
    self: boot,
    path: options.path,
    isAgentRestart,
    serf: () => session().commands(),
    respond: (id, payload) => session().respond(id, payload),
    isSettled: (ltime) => session().isSettled(ltime),
    mayReplayOldEvents: () => session().mayReplayOldEvents?.(),
    catalog,
    own: own.answer,
    handlers,
    large: { dir: options.bodies, get: options.channel.fetch, isReady: options.channel.isOpen },
    log,
    signal,
  })
  const up = deferred()
  let serfIsUp = false
  let childrenRun = false
  const startWhenUp = (): void => {
    if (serfIsUp && childrenRun) events.start()
  }
  return {
    ...events,
    ...countEvents(events),
    parts: {
      ...events.parts,
      supervisor: async (): Promise<void> => {
        await up.promise
        await untilJoined(catalog, signal)
        await events.parts.supervisor()
      },
    },
    serfUp: (): void => {
      serfIsUp = true
      up.resolve()
      startWhenUp()
    },
    /** Takes the children as the engine shows them. */
    updateChildren: ({
      processes,
      up,
    }: {
      processes: readonly ChildProcess[]
      up: boolean
    }): void => {
      events.children(processes)
      childrenRun = up
      startWhenUp()
    },
  }
}

export type AgentEvents = ReturnType<typeof createAgentEvents>
