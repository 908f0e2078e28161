// Finds the host through which a command reaches a remembered cluster.
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { shellQuote } from '../../lib/strings.ts'
import { pause, untilAborted } from '../../lib/time.ts'
import { OldHostError, refuseOldHosts } from '../nodes/refuse-old-hosts.ts'
import type { RememberedCluster, RememberedHost } from './cluster-store.ts'
import { firstToAnswer } from './first-to-answer.ts'
import { type HostLogin, needsPrompt, type OpenHostLogin } from './host-login.ts'
import { assertInCluster, type HostProbe, mayBeBehind, probeHost } from './probe-host.ts'

const REACH_TIMING = {
  /** A host's head start on the next one. */
  staggerMs: 700,
  /** How long a host that may be behind waits for a better one. */
  doubtMs: 1_500,
  /** ssh may prompt after this time, even if some hosts are still silent. */
  promptMs: 2_500,
}

export type ReachOptions = {
  open: OpenHostLogin
  mayPrompt: boolean
  signal: AbortSignal
  timing?: typeof REACH_TIMING | undefined
}

export type ReachedHost = HostProbe & {
  host: RememberedHost
  login: HostLogin
  /** Why others were passed over, as far as they had said by then. */
  failures: ReadonlyMap<RememberedHost, unknown>
}

/** The caller closes the logins that `open` has made. Throws CommandError `no-engine`. */
export const reachCluster = async (
  cluster: RememberedCluster,
  { open, mayPrompt, signal: outer, timing = REACH_TIMING }: ReachOptions,
): Promise<ReachedHost> => {
  const decided = new AbortController()
  const signal = AbortSignal.any([outer, decided.signal])
  const failures = new Map<RememberedHost, unknown>()

  const attempt = async (host: RememberedHost, quiet: boolean): Promise<ReachedHost> => {
    try {
      const login = await open(host, { quiet, signal })
      const probe = await probeHost(login.docker, signal)
      assertInCluster(probe.roster, cluster)
      failures.delete(host)
      const hasRivals = quiet && failures.size < cluster.hosts.length - 1
      if (hasRivals && mayBeBehind(probe.roster)) await pause(timing.doubtMs, signal)
      return { ...probe, host, login, failures }
    } catch (error) {
      if (!signal.aborted) failures.set(host, error)
      throw error
    }
  }

  // One at a time, since they share the terminal.
  const prompted = new Set<RememberedHost>()
  const prompt = async (): Promise<ReachedHost | undefined> => {
    const host = cluster.hosts.find(
      (each) => !prompted.has(each) && needsPrompt(failures.get(each)),
    )
    if (!mayPrompt || !host || signal.aborted) return undefined
    prompted.add(host)
    return attempt(host, false).catch(prompt)
  }

  const attempts = cluster.hosts.map((host) => () => attempt(host, true))
  const unprompted = firstToAnswer(attempts, timing.staggerMs, signal)
  const reached =
    (await Promise.race([unprompted, pause(timing.promptMs, signal).then(() => undefined)])) ??
    (await prompt()) ??
    (await Promise.race([unprompted, untilAborted(signal).then(() => undefined)])) ??
    (await prompt())
  decided.abort()
  outer.throwIfAborted()
  if (reached) return reached
  const old = cluster.hosts.filter((host) => failures.get(host) instanceof OldHostError)
  refuseOldHosts(old, old.map(toAddress))
  throw noHostError(cluster, failures)
}

const toAddress = (host: RememberedHost | undefined): string => shellQuote(`ssh://${host?.login}`)

const noHostError = (
  { name, hosts }: RememberedCluster,
  failures: ReachedHost['failures'],
): CommandError => {
  const lines = [
    ...hosts.map((host) => `  ${host.name}: ${describeError(failures.get(host))}`),
    `to look at one machine: serfnode -H ${toAddress(hosts[0])} status`,
    'to connect through another address, or to confirm host keys: serfnode context add USER@HOST',
    `if the cluster was uninstalled: serfnode context rm ${name}`,
  ]
  return new CommandError('no-engine', `no host of the cluster ${name} can be used`, {
    hint: lines.join('\n'),
  })
}
