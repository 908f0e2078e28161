import type { LocalNodeState } from '../cluster/catalog/local-node-state.ts'
import type { NodeAdvertisement } from '../cluster/catalog/tags.ts'
import type { Logger } from '../lib/log.ts'
import { pause } from '../lib/time.ts'
import type { StatusFile } from './node/status.ts'
import type { ChildSupervision } from './runtime/child-supervision.ts'

/** How long to wait for Serf to accept the tags that hide the service. */
const HIDE_TIMEOUT_MS = 1_000
/** How long handlers get for the `stop` event. */
const HANDLERS_TIMEOUT_MS = 3_000
/** How long to wait for the events about the stopped children to be sent. */
const EVENTS_TIMEOUT_MS = 300
/** No step may use more than this fraction of the stop timeout, because Serf has to leave too. */
const MAX_STEP_FRACTION = 0.3

type StopNodeOptions = {
  events: { stop(): void; settle(ms: number): Promise<void> }
  handlers: { settle(ms: number): Promise<void> }
  membership: { publish(advertisement: NodeAdvertisement): Promise<void> }
  localNode: LocalNodeState
  status: StatusFile
  supervision: Omit<ChildSupervision, 'wake'>
  /** How long clients may keep using the service after its names are removed. 0 if there are none. */
  drainMs: number
  log: Logger
}

/**
 * Emits the `stop` event, hides the service and stops the children. PID 1 makes Serf leave afterwards,
 * or earlier if time runs short.
 */
export const stopNode = async (options: StopNodeOptions): Promise<void> => {
  const { events, handlers, membership, localNode, status, supervision, drainMs, log } = options
  const startedAt = performance.now()
  const spent = (): number => performance.now() - startedAt
  const stopTimeoutMs = await supervision.stopTimeoutMs()
  const maxStepMs = MAX_STEP_FRACTION * stopTimeoutMs
  log.info({}, 'stopping')
  status.set({ phase: 'stopping' })
  events.stop()
  const advertisement = localNode.update({ up: false, ports: {}, isStopping: true })
  status.setAdvertised(advertisement)
  const published = membership.publish(advertisement)
  // Bounded, because a hanging Serf must not use up the children's time.
  await Promise.race([published, pause(Math.min(HIDE_TIMEOUT_MS, maxStepMs))])
  await pause(Math.max(0, Math.min(drainMs, maxStepMs - spent())))
  // Handlers of the `stop` event run while the children are being stopped.
  const settleMs = Math.min(HANDLERS_TIMEOUT_MS, maxStepMs) - spent()
  await Promise.all([
    handlers.settle(settleMs),
    supervision.stop({ stopTimeoutMs, spentMs: spent() }),
  ])
  await events.settle(Math.min(EVENTS_TIMEOUT_MS, maxStepMs))
}
