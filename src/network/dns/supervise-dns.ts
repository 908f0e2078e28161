import { createWaker, deferred } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, pollUntil, TICK_MS } from '../../lib/time.ts'
import type { ResolvConf } from './resolv-conf.ts'

/** The node's dnsmasq processes, which s6 runs. */
type DnsServers = {
  /** Whether a previous agent started them. */
  isStarted(): Promise<boolean>
  /** Writes their input files, and resolves to a probe name that only they know. */
  prepare(): Promise<string>
  start(): Promise<void>
  stop(): Promise<void>
  /** Whether they answer for the probe name. */
  answer(name: string, timeoutMs: number): Promise<boolean>
  /** Why they could not listen; undefined if they could. Called only while they are down. */
  findPortProblem(): Promise<string | undefined>
}

type DnsSupervisorOptions = {
  servers: DnsServers
  resolvConf: Pick<
    ResolvConf,
    'findWriteProblem' | 'saveOriginal' | 'takeOver' | 'watch' | 'restore'
  >
  isEnabled: boolean
  isAgentRestart: boolean
  /** Whether the node is being stopped. */
  isStopping(): boolean
  /** Receives the current problem, or undefined on recovery. */
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** The longest that the start of the children waits for DNS. */
const START_TIMEOUT_MS = 2_000
const CHECK_MS = 1_000
/** While the servers answer, and a change of resolv.conf would be noticed. */
const IDLE_CHECK_MS = 3 * TICK_MS
/** Every check verifies resolv.conf, but healthy servers are probed only this often. */
const PROBE_INTERVAL_MS = 5_000
/** Failed checks before DNS counts as broken. A killed dnsmasq is back within a second. */
const MAX_FAILURES = 5
/** The check interval while DNS is broken. */
const RETRY_MS = 5_000

const formatDnsOff = (reason: string): string =>
  `DNS is off: ${reason}; cluster names are in the hosts file only`

/** Runs the node's name servers, and points resolv.conf at them for as long as they answer. */
export const createDnsSupervisor = (options: DnsSupervisorOptions) => {
  const { servers, resolvConf, onProblem, log, signal } = options
  const opened = deferred()
  const answered = deferred()
  let probeName = ''
  let isStarted = false
  let failures = 0
  let answeredAt = Number.NEGATIVE_INFINITY
  let problem: string | undefined

  const report = (next: string | undefined): void => {
    if (next === problem) return
    problem = next
    if (next) log.warn({}, next)
    else log.info({}, 'DNS works again')
    onProblem(next)
  }

  const turnOff = async (reason: string): Promise<void> => {
    // Restore first, so that no query goes to a stopped server.
    await resolvConf.restore()
    report(formatDnsOff(reason))
    await servers.stop()
    isStarted = false
  }

  const findStartProblem = async (): Promise<string | undefined> => {
    const reason = await resolvConf.findWriteProblem()
    if (reason !== undefined) return reason
    await resolvConf.saveOriginal()
    return await servers.findPortProblem()
  }

  /** Starts the servers if they can listen, and resolves to whether they answer. */
  const start = async (): Promise<boolean> => {
    const reason = await findStartProblem()
    if (reason !== undefined) {
      await turnOff(reason)
      return false
    }
    await servers.start()
    isStarted = true
    const timing = { timeoutMs: START_TIMEOUT_MS, intervalMs: 20, signal }
    return (await pollUntil(() => servers.answer(probeName, 200), timing)) ?? false
  }

  /** Skips the probe if the servers answered recently. */
  const isStillHealthy = async (): Promise<boolean> => {
    if (failures === 0 && performance.now() - answeredAt < PROBE_INTERVAL_MS) return true
    const isHealthy = await servers.answer(probeName, CHECK_MS)
    if (isHealthy) answeredAt = performance.now()
    return isHealthy
  }

  const check = async (): Promise<void> => {
    probeName ||= await servers.prepare()
    const isHealthy = isStarted ? await isStillHealthy() : await start()
    if (signal.aborted) return
    failures = isHealthy ? 0 : failures + 1
    if (isHealthy) {
      await resolvConf.takeOver()
      answered.resolve()
      report(undefined)
    } else if (isStarted && (failures >= MAX_FAILURES || problem !== undefined)) {
      await turnOff('dnsmasq does not answer')
    }
  }

  const wake = createWaker()
  const checkIntervalMs = (): number => {
    if (problem !== undefined) return RETRY_MS
    return failures === 0 && resolvConf.watch(wake.now) ? IDLE_CHECK_MS : CHECK_MS
  }

  return {
    /** Call once. Resolves when the children may start, because DNS answers or is off. */
    open: async (): Promise<void> => {
      try {
        isStarted = options.isAgentRestart && (await servers.isStarted())
        if (options.isEnabled) await check()
      } finally {
        opened.resolve()
      }
    },
    /** Resolves when `open` has finished, successfully or not. */
    opened: opened.promise,
    /** Resolves when DNS answers for the first time. */
    answered: answered.promise,
    /** Runs until the signal aborts. */
    watch: async (): Promise<void> => {
      // A check must not run concurrently with `open`.
      await opened.promise
      while (!signal.aborted) {
        await wake.next(alignedDelayMs(checkIntervalMs()), signal)
        // While the node stops, s6 restores resolv.conf, whether this agent exits or hangs.
        if (!signal.aborted && !options.isStopping()) await check()
      }
    },
  }
}
