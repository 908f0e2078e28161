import { deferred } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { alignedDelayMs, pause } from '../../lib/time.ts'
import type { ResolvConf } from './resolv-conf.ts'

/** The name servers that a supervisor runs for the node. */
export type DnsServers = {
  /** Whether a former agent has started them. */
  isStarted(): Promise<boolean>
  /** Makes what they read; resolves to a name that only they know. */
  prepare(): Promise<string>
  start(): Promise<void>
  stop(): Promise<void>
  /** Whether they answer for that name. */
  answer(name: string, timeoutMs: number): Promise<boolean>
  /** Why they could not listen; undefined when they could. Only asked while they are down. */
  findPortProblem(): Promise<string | undefined>
}

export type DnsSupervisorOptions = {
  servers: DnsServers
  resolvConf: Pick<ResolvConf, 'whyNot' | 'note' | 'point' | 'back'>
  isWanted: boolean
  isAgentRestart: boolean
  /** Whether the node is being stopped. */
  isStopping(): boolean
  /** What is wrong with DNS; undefined when nothing is. */
  onProblem(problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** The most that the start of the children waits for DNS. */
const START_MS = 2_000
const CHECK_MS = 1_000
/** resolv.conf is looked at with every check, the servers only so often while they answer. */
const ASK_MS = 5_000
/** Checks that fail before DNS counts as broken: a killed dnsmasq is back within a second. */
const FAILS_MAX = 5
/** How often to try again when it is broken. */
const RETRY_MS = 5_000

const off = (why: string): string =>
  `DNS is off: ${why}; names of the cluster are in the hosts file only`

/** Runs the node's name servers, and has resolv.conf name them for as long as they answer. */
export const createDnsSupervisor = (options: DnsSupervisorOptions) => {
  const { servers, resolvConf, onProblem, log, signal } = options
  const opened = deferred()
  const answered = deferred()
  let name = ''
  let isStarted = false
  let fails = 0
  let answeredAt = Number.NEGATIVE_INFINITY
  let problem: string | undefined

  const report = (now: string | undefined): void => {
    if (now === problem) return
    problem = now
    if (now) log.warn({}, now)
    else log.info({}, 'DNS works again')
    onProblem(now)
  }

  const turnOff = async (why: string): Promise<void> => {
    // First, so that nobody asks servers that are gone.
    await resolvConf.back()
    report(off(why))
    await servers.stop()
    isStarted = false
  }

  const whyNot = async (): Promise<string | undefined> => {
    const why = await resolvConf.whyNot()
    if (why !== undefined) return why
    await resolvConf.note()
    return await servers.findPortProblem()
  }

  /** Starts the servers if they can listen; true when they answer. */
  const start = async (): Promise<boolean> => {
    const why = await whyNot()
    if (why !== undefined) {
      await turnOff(why)
      return false
    }
    await servers.start()
    isStarted = true
    const end = performance.now() + START_MS
    while (performance.now() < end && !signal.aborted) {
      if (await servers.answer(name, 200)) return true
      await pause(20, signal)
    }
    return false
  }

  /** Also true when they answered a moment ago. */
  const stillAnswer = async (): Promise<boolean> => {
    if (fails === 0 && performance.now() - answeredAt < ASK_MS) return true
    const answers = await servers.answer(name, CHECK_MS)
    if (answers) answeredAt = performance.now()
    return answers
  }

  const look = async (): Promise<void> => {
    name ||= await servers.prepare()
    const answers = isStarted ? await stillAnswer() : await start()
    if (signal.aborted) return
    fails = answers ? 0 : fails + 1
    if (answers) {
      await resolvConf.point()
      answered.resolve()
      report(undefined)
    } else if (isStarted && (fails >= FAILS_MAX || problem !== undefined)) {
      await turnOff('dnsmasq does not answer')
    }
  }

  return {
    /** Called once; resolves when the children may start: DNS answers, or is off. */
    open: async (): Promise<void> => {
      try {
        isStarted = options.isAgentRestart && (await servers.isStarted())
        if (options.isWanted) await look()
      } finally {
        opened.resolve()
      }
    },
    /** Resolves when `open` has ended, whether it worked or not. */
    opened: opened.promise,
    /** Resolves when DNS answers for the first time. */
    answered: answered.promise,
    /** Runs until the signal aborts. */
    watch: async (): Promise<void> => {
      // `open` and this one would be in each other's way.
      await opened.promise
      while (!signal.aborted) {
        await pause(alignedDelayMs(problem === undefined ? CHECK_MS : RETRY_MS), signal)
        // While the node stops, its supervisor restores resolv.conf, whether this agent ends or hangs.
        if (!signal.aborted && !options.isStopping()) await look()
      }
    },
  }
}
