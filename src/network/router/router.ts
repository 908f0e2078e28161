// Keeps the host's router container running, and its configuration equal to the latest one.

import { isDeepStrictEqual } from 'node:util'
import type { ContainerInspect, Docker } from '../../drivers/docker/client.ts'
import { inspectIfExists } from '../../drivers/docker/inspect.ts'
import { wakeOnDockerEvent } from '../../drivers/docker/wake-on-event.ts'
import { createWaker } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import type { Logger } from '../../lib/log.ts'
import { formatStep } from '../../lib/steps.ts'
import { backoffMs, pause } from '../../lib/time.ts'
import { createApplySession } from './apply-session.ts'
import { type ConnectRouterDocker, connectRouter } from './connect-router.ts'
import { type EnsureRouterDocker, ensureRouter } from './ensure-router.ts'
import { findAddressesToReset, resetRemovedBackends } from './reset-connections.ts'
import type { RouterConfig, RouterStatus } from './router-config.ts'
import {
  ROUTER_NAME,
  ROUTER_SCRIPTS,
  ROUTER_VERSION_LABEL,
  type RouterSpec,
} from './router-container.ts'
import { execInRouter } from './router-exec.ts'
import { packChangedFiles, type RouterFiles, renderRouterFiles } from './router-files.ts'

export type RouterOptions = RouterSpec & {
  docker: EnsureRouterDocker & ConnectRouterDocker & Pick<Docker, 'exec' | 'execStream' | 'events'>
  /** Of the container. Default: `ROUTER_NAME`. */
  name?: string
  log: Logger
  signal: AbortSignal
  /** Is called when `status()` has changed. */
  onChange(): void
}

export type Router = {
  /** Sets the desired configuration. Until the first call, an existing router keeps its own. */
  apply(config: RouterConfig): void
  status(): RouterStatus
  /** The addresses that have an open or very recent connection through the router. */
  usedAddresses(): Promise<ReadonlySet<string>>
  /** Whether any of these IPv4 addresses answers the router's ping. Rejects if it cannot ask. */
  ping(addresses: readonly string[]): Promise<boolean>
  /** Runs a command in the router and returns its output. Rejects if it fails. */
  exec(command: readonly string[]): Promise<string>
  /** Runs until the signal aborts. The container stays then. */
  run(): Promise<void>
}

const RETRY = { firstMs: 100, maxMs: 10_000 }
const RESET_RETRY_MS = 2_000
/** The longest delay of a timer. */
const IDLE_MS = 2 ** 31 - 1

export const openRouter = (options: RouterOptions): Router => {
  const { docker, name = ROUTER_NAME, uplink, log, signal } = options
  const wake = createWaker()
  const session = createApplySession(docker, name, signal)
  let desired: RouterConfig | undefined
  let status: RouterStatus = {}
  /** What the router has received since it last started. */
  let sent: { start: string; files: RouterFiles } | undefined
  /** The last configuration whose removed backends have lost their connections, or are losing them. */
  let swept: RouterConfig | undefined

  const setStatus = (next: RouterStatus): void => {
    const previous = status
    status = next
    if (next.problem !== previous.problem && next.problem !== undefined) log.warn({}, next.problem)
    if (next.problem === undefined && previous.problem !== undefined && next.applied)
      log.info({}, 'the router is configured again')
    if (!isDeepStrictEqual(next, previous)) options.onChange()
  }

  const exec = (command: readonly string[]): Promise<string> =>
    execInRouter(docker, name, command, signal)

  /** Nothing waits for this, because an end that does not answer takes seconds. */
  const sweep = async (config: RouterConfig): Promise<void> => {
    const addresses = findAddressesToReset(swept, config)
    swept = config
    if (addresses.length === 0) return
    try {
      await resetRemovedBackends(exec, addresses)
    } catch (error) {
      if (signal.aborted) return
      log.warn({ error: describeError(error) }, 'could not reset connections to a former primary')
      await pause(RESET_RETRY_MS, signal)
      swept = undefined
      wake.now()
    }
  }

  const configure = async (router: ContainerInspect, wanted: RouterConfig): Promise<void> => {
    const { config, problems } = await connectRouter(docker, router, uplink.network, wanted)
    const files = renderRouterFiles(config, uplink)
    const input = packChangedFiles(files, sent?.files ?? {})
    // If this call fails, it is unknown which files the router has.
    sent = { start: startOf(router), files: {} }
    const output = await session.apply(input).catch((error) => {
      swept = undefined
      throw error
    })
    sent.files = files
    void sweep(config)
    const publicKey = /^key (.+)$/m.exec(output)?.[1]
    const tunnelProblem = /^tunnel-problem (.*)$/m.exec(output)?.[1]
    if (tunnelProblem !== undefined)
      problems.push(`the tunnel to other hosts does not work: ${tunnelProblem}`)
    setStatus({
      applied: config,
      ...(publicKey !== undefined && { publicKey }),
      ...(problems.length > 0 && { problem: describeProblem(problems.join('; ')) }),
    })
  }

  const reconcile = async (): Promise<void> => {
    const existing = await inspectIfExists(docker, name)
    if (sent && !(existing?.State.Status === 'running' && startOf(existing) === sent.start)) {
      sent = undefined
      session.close()
      const { applied: _, ...rest } = status
      setStatus(rest)
    }
    const router = await ensureRouter(docker, name, options, existing)
    if (desired) await configure(router, desired)
    else setStatus({})
  }

  const run = async (): Promise<void> => {
    const label = ROUTER_VERSION_LABEL
    const watching = wakeOnDockerEvent({ docker, event: 'die', label, wake, log, signal })
    for (let failures = 0; !signal.aborted; ) {
      await reconcile().catch((error) => {
        if (!signal.aborted)
          setStatus({ ...status, problem: describeProblem(describeError(error)) })
      })
      if (status.problem === undefined) failures = 0
      await wake.next(status.problem === undefined ? IDLE_MS : backoffMs(failures++, RETRY), signal)
    }
    await watching
  }

  return {
    apply: (config) => {
      if (isDeepStrictEqual(config, desired)) return
      desired = config
      wake.now()
    },
    status: () => status,
    usedAddresses: async () =>
      new Set((await exec([`${ROUTER_SCRIPTS}/used-addresses`])).split('\n').filter(Boolean)),
    ping: async (addresses) => (await exec([`${ROUTER_SCRIPTS}/ping`, ...addresses])) !== '',
    exec,
    run,
  }
}

const startOf = ({ Id, State }: ContainerInspect): string => `${Id} ${State.StartedAt}`

const RUN_DOCTOR = { text: 'if this lasts, run there', command: 'serfnode doctor', is_local: true }

const describeProblem = (reason: string): string =>
  `Compose networks may not work on this host: ${reason}; the host keeps trying; ${formatStep(RUN_DOCTOR)}`
