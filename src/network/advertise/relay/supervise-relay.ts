import type { Docker } from '../../../drivers/docker/client.ts'
import type { PortMap } from '../../../drivers/docker/container-types.ts'
import { wakeOnDockerEvent } from '../../../drivers/docker/wake-on-event.ts'
import type { createWaker } from '../../../lib/async.ts'
import { describeError } from '../../../lib/errors.ts'
import type { Logger } from '../../../lib/log.ts'
import { type Advice, formatAdvice } from '../../../lib/steps.ts'
import { backoffMs, RESYNC_MS } from '../../../lib/time.ts'
import { ensureRelay, type RelayDocker, removeRelays } from './relay.ts'
import { ownerLabel, type RelayPurpose, type RelaySpec } from './relay-container.ts'

type SuperviseRelayOptions = {
  docker: RelayDocker & Pick<Docker, 'events'>
  nodeId: string
  purpose?: RelayPurpose
  /** The desired relay; undefined while there is nothing to forward to. */
  spec(): Promise<RelaySpec | undefined>
  /** Receives the ports of the running relay. */
  onRelay(published: PortMap): void
  /** Receives the reason why there is no relay, and undefined on recovery. */
  onProblem(problem: Advice | undefined): void
  describeFailure?(error: unknown): Advice
  /** Woken when the node's address may have changed. */
  wake: ReturnType<typeof createWaker>
  log: Logger
  signal: AbortSignal
}

const describeClosedPorts = (error: unknown): string =>
  `other hosts cannot reach some ports of this node: ${describeError(error)}`

/** Keeps the node's relay running and up to date until the signal aborts. The relay stays then. */
export const superviseRelay = async (options: SuperviseRelayOptions): Promise<void> => {
  const { docker, nodeId, purpose, wake, log, signal } = options
  const { describeFailure = (error): Advice => ({ text: describeClosedPorts(error) }) } = options
  // A relay that dies is replaced at once.
  const watching = wakeOnDockerEvent({
    docker,
    wake,
    log,
    signal,
    event: 'die',
    label: `${ownerLabel(purpose)}=${nodeId}`,
  })
  let problem: Advice | undefined
  const report = (next: Advice | undefined): void => {
    if (next?.text === problem?.text) return
    problem = next
    options.onProblem(next)
    if (next !== undefined) log.warn({}, formatAdvice(next))
    else log.info({}, 'the relay container runs again')
  }
  for (let failures = 0; !signal.aborted; ) {
    let waitMs = RESYNC_MS
    try {
      const spec = await options.spec()
      if (spec === undefined) await removeRelays(docker, nodeId, purpose)
      else options.onRelay((await ensureRelay(docker, spec, signal)).published)
      failures = 0
      report(undefined)
    } catch (error) {
      if (signal.aborted) break
      report(describeFailure(error))
      waitMs = backoffMs(failures++, { firstMs: 500, maxMs: 30_000 })
    }
    await wake.next(waitMs, signal)
  }
  await watching
}
