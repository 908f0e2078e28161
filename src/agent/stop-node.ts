import type { LocalNodeState } from '../cluster/catalog/local-node-state.ts'
import type { NodeAdvertisement } from '../cluster/catalog/tags.ts'
import type { Logger } from '../lib/log.ts'
import { pause } from '../lib/time.ts'
import type { StatusFile } from './node/status.ts'
import type { ChildSupervision } from './runtime/child-supervision.ts'

/** How long to wait at most until serf has taken the tags without the service. */
const HIDE_MS = 1_000
/** The most time that handlers get for the event `stop`. */
const SETTLE_MS = 3_000
/** How long to wait at most until the events about the stopped children are sent. */
const TELL_MS = 300
/** None of these takes more than this part of the node's time to stop, because serf has to leave, too. */
const PART = 0.3

export type StopNodeOptions = {
  events: { stop(): void; settle(ms: number): Promise<void> }
  handlers: { settle(ms: number): Promise<void> }
  membership: { publish(facts: NodeAdvertisement): Promise<void> }
  own: LocalNodeState
  status: StatusFile
  supervision: Omit<ChildSupervision, 'wake'>
  /** How long others may go on using the service when its names are gone; 0 where nobody does. */
  drainMs: number
  log: Logger
}

/**
 * Raises the event `stop`, hides the service and stops the children. Serf leaves when this is done, or
 * before that while there is time: PID 1 sees to it.
 */
export const stopNode = async (options: StopNodeOptions): Promise<void> => {
  const { events, handlers, membership, own, status, supervision, drainMs, log } = options
  const began = performance.now()
  const spent = (): number => performance.now() - began
  const givenMs = await supervision.givenMs()
  const partMs = PART * givenMs
  log.info({}, 'stopping')
  status.set({ phase: 'stopping' })
  events.stop()
  const facts = own.update({ up: false, ports: {}, isStopping: true })
  status.setAdvertised(facts)
  const setAdvertised = membership.publish(facts)
  // Not longer, because a serf that hangs must not use up the children's time.
  await Promise.race([setAdvertised, pause(Math.min(HIDE_MS, partMs))])
  await pause(Math.max(0, Math.min(drainMs, partMs - spent())))
  // Handlers of the event `stop` run while the children are stopped.
  const settleMs = Math.min(SETTLE_MS, partMs) - spent()
  await Promise.all([handlers.settle(settleMs), supervision.stop({ givenMs, spentMs: spent() })])
  await events.settle(Math.min(TELL_MS, partMs))
}
