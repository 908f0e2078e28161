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
import type { ChildProcess } from '../../runtime/children/children-view.ts'
import type { PeerChannel } from '../cluster/peer-channel.ts'
import type { NodeContext } from '../wiring/node-context.ts'

type AgentEventsOptions = Pick<NodeContext, 'boot' | 'catalog' | 'log' | 'signal'> & {
  isAgentRestart: boolean
  localNode: LocalNodeState
  /** The event history file, which lasts as long as the container runs. */
  path: string
  /** The directory for large payloads. */
  bodies: string
  /** A function, because the session is created later: it delivers its messages here. */
  session(): { commands(): EventBusSerf } & Pick<
    EventBusOptions,
    'respond' | 'isSettled' | 'mayReplayOldEvents'
  >
  handlers: EventHandlers
  /** Transfers payloads that are too large for gossip. */
  channel: Pick<PeerChannel, 'fetch' | 'isOpen'>
}

/** Wires up the event bus. Emits `start` once Serf is up and all children are running. */
export const createAgentEvents = (options: AgentEventsOptions) => {
  const { boot, isAgentRestart, catalog, localNode, session, handlers, log, signal } = options
  const events = createEventBus({
    self: boot,
    path: options.path,
    isAgentRestart,
    serf: () => session().commands(),
    respond: (id, payload) => session().respond(id, payload),
    isSettled: (ltime) => session().isSettled(ltime),
    mayReplayOldEvents: (ltime) => session().mayReplayOldEvents?.(ltime),
    catalog,
    localNode: localNode.answer,
    handlers,
    large: { dir: options.bodies, get: options.channel.fetch, isReady: options.channel.isOpen },
    log,
    signal,
  })
  const up = deferred()
  let isSerfUp = false
  let areChildrenUp = false
  const startWhenUp = (): void => {
    if (isSerfUp && areChildrenUp) events.start()
  }
  return {
    ...events,
    ...countEvents(events),
    components: {
      ...events.components,
      supervisor: async (): Promise<void> => {
        await up.promise
        await untilJoined(catalog, signal)
        await events.components.supervisor()
      },
    },
    onSerfUp: (): void => {
      isSerfUp = true
      up.resolve()
      startWhenUp()
    },
    /** Takes the children's latest observed state. */
    updateChildren: ({
      processes,
      up,
    }: {
      processes: readonly ChildProcess[]
      up: boolean
    }): void => {
      events.children(processes)
      areChildrenUp = up
      startWhenUp()
    },
  }
}

export type AgentEvents = ReturnType<typeof createAgentEvents>
