import type { Docker } from '../../../drivers/docker/client.ts'
import type { PortMap } from '../../../drivers/docker/container-types.ts'
import { wakeOnDockerEvent } from '../../../drivers/docker/wake-on-event.ts'
import type { createWaker } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { backoffMs } from '../../../lib/time.ts'
import { ensureRelay, type RelayDocker, removeRelays } from './relay.ts'
import { RELAY_OF, type RelaySpec } from './relay-container.ts'

export type SuperviseRelayOptions = {
  docker: RelayDocker & Pick<Docker, 'events'>
  nodeId: string
  /** What is wanted now; undefined: nothing can be forwarded to at the moment. */
  spec(): Promise<RelaySpec | undefined>
  /** What is published by a relay that runs. */
  onRelay(published: PortMap): void
  /** Why there is none, and undefined when there is one again. */
  onProblem(problem: string | undefined): void
  /** Rings when the node's address may have changed. */
  wake: ReturnType<typeof createWaker>
  log: Logger
  signal: AbortSignal
}

const LOOK_MS = 30_000

/** Keeps the node's relay running and right; runs until the signal aborts, and leaves it then. */
export const superviseRelay = async (options: SuperviseRelayOptions): Promise<void> => {
  const { docker, nodeId, wake, log, signal } = options
  // A relay that dies is replaced at once.
  const watching = wakeOnDockerEvent({ ...options, event: 'die', label: `${RELAY_OF}=${nodeId}` })
  let problem: string | undefined
  const say = (text: string | undefined): void => {
    if (text === problem) return
    problem = text
    options.onProblem(text)
    if (text !== undefined) log.warn({}, text)
    else log.info({}, 'the relay container runs again')
  }
  for (let failures = 0; !signal.aborted; ) {
    let waitMs = LOOK_MS
    try {
      const spec = await options.spec()
      if (spec === undefined) await removeRelays(docker, nodeId)
      else options.onRelay((await ensureRelay(docker, spec, signal)).published)
      failures = 0
      say(undefined)
    } catch (error) {
      if (signal.aborted) break
      say(`other hosts cannot reach some ports of this node: ${describeError(error)}`)
      waitMs = backoffMs(failures++, { firstMs: 500, maxMs: 30_000 })
    }
    await wake.next(waitMs, signal)
  }
  await watching
}
