// Asks for each URL of an `up` through one host's proxy, and warns of those that do not work.

import { createHostClient } from '../../connect/api/host-client.ts'
import { execBridge } from '../../connect/bridge/bridge.ts'
import type { BridgeProcess } from '../../connect/bridge/multiplex.ts'
import { portBridgeCommand } from '../../connect/bridge/program.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { toHostEngines } from '../../connect/engine/cluster-engines.ts'
import { forEachConcurrently } from '../../lib/async.ts'
import { describeError } from '../../lib/errors.ts'
import { formatAdvice } from '../../lib/steps.ts'
import { createProgress } from '../../lib/terminal/progress.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { deadlineSignal, pollUntil } from '../../lib/time.ts'
import { PROXY_PORTS } from '../../network/ingress/proxy-command.ts'
import { routeUrl } from '../../spec/ingress/routes.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { UrlView } from '../../views/ingress-view.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'
import { bridgeToReplica } from '../forward/replica-bridge.ts'
import { createServiceDialer } from '../forward/service-dialer.ts'
import { findNewestContainer, type RoutedUp } from './check-listening.ts'
import { type CheckedRoute, diagnoseUrl, needsAppFacts, type UrlFault } from './diagnose-url.ts'
import { askApp, type Dial, followUrl } from './probe-url.ts'

/** `problem` says why the URL cannot work. */
export type CheckedUrl = UrlView & { problem?: string }

const TOTAL_MS = 60_000
/** The router of the proxy's host may learn of a new replica a moment after `up` has. */
const SETTLE_MS = 5_000
const QUIET_MS = 3_000
const CONCURRENCY = 8

export const checkUrls = async (
  up: RoutedUp,
  urls: readonly UrlView[],
  context: OperationContext,
): Promise<CheckedUrl[]> => {
  const [ended, progress] = [new AbortController(), createProgress(context.err)]
  const signal = deadlineSignal(TOTAL_MS, AbortSignal.any([context.signal, ended.signal]))
  const check = createUrlCheck(up, signal)
  const faults = new Map<UrlView, UrlFault | undefined>()
  let failure: unknown
  // The others have had their warning.
  const served = urls.filter(({ hosts, redirects_to }) => hosts.length > 0 && !redirects_to)
  const notice = setTimeout(() => progress.update('trying the URLs'), QUIET_MS)
  await forEachConcurrently(served, CONCURRENCY, async (url) => {
    try {
      faults.set(url, await check(url))
    } catch (error) {
      failure ??= error
    }
  })
  ended.abort()
  clearTimeout(notice)
  progress.done()
  context.signal.throwIfAborted()
  if (failure) warn(context.err, `could not try every URL: ${describeError(failure)}`)
  return urls.map((url) => {
    const fault = faults.get(url)
    if (!fault) return url
    const text = `${url.url} ${fault.isBroken ? 'does' : 'may'} not work: ${fault.cause}`
    warn(context.err, formatAdvice({ text, steps: fault.steps }, commandPrefix(context)))
    return fault.isBroken ? { ...url, problem: fault.cause } : url
  })
}

/** Its connections end with the signal. */
const createUrlCheck = (up: RoutedUp, signal: AbortSignal) => {
  const { host, cluster, project, specs, settings } = up
  const engines = toHostEngines(createHostClient(host.docker, host.id, signal), cluster)
  const dialers = new Map<string, Dial>()
  const dialerOf = (owner: string, service: string, port: number): Dial => {
    const findTargets = async () => {
      const container = await findNewestContainer(engines, owner, service)
      if (!container) throw new Error(`${owner}/${service} has no running container`)
      const run = toBridge(container, port)
      const bridge: BridgeProcess = (stdin, idle) => run(stdin, AbortSignal.any([idle, signal]))
      return [{ name: `${container.container}:${port}`, bridge }]
    }
    const key = `${owner}/${service}:${port}`
    const dial = dialers.get(key) ?? createServiceDialer({ findTargets, signal })
    dialers.set(key, dial)
    return dial
  }

  const tryRoute = async (route: CheckedRoute, start: URL): Promise<UrlFault | undefined> => {
    const findDial = ({ hostname, port, protocol }: URL): Dial | undefined => {
      const scheme = protocol === 'https:' ? 'https' : 'http'
      const isServed = scheme === 'http' || route.scheme === 'https'
      return isServed && hostname === start.hostname && (port === '' || port === start.port)
        ? dialerOf(INGRESS_PROJECT, 'proxy', PROXY_PORTS[scheme])
        : undefined
    }
    const answers = await followUrl(start, findDial)
    const app = answers.some((answer) => needsAppFacts(route, answer))
      ? // The proxy's answer is reported also if the app cannot be asked.
        await askApp(dialerOf(project.name, route.service, route.port), route, start).catch(
          () => ({}),
        )
      : {}
    return diagnoseUrl(route, answers, app)
  }

  return async ({ url, service }: UrlView): Promise<UrlFault | undefined> => {
    const withoutPort = url.replace(/:\d+(?=\/|$)/, '')
    const route = settings?.ingress?.routes[service]?.find((each) => routeUrl(each) === withoutPort)
    if (!route) return undefined
    if (specs[service]?.replicas === 0)
      return { cause: `${service} is scaled to 0`, steps: [], isBroken: true }
    const start = new URL(url.replace('*', 'serfnode-up'))
    let fault: UrlFault | undefined
    const isSettled = async (): Promise<boolean> => {
      fault = await tryRoute(
        { ...route, name: start.hostname, project: project.name, service },
        start,
      )
      return !fault?.mayPass
    }
    await pollUntil(isSettled, { timeoutMs: SETTLE_MS, intervalMs: 1_000, signal })
    return fault
  }
}

/** The proxy's image has the bridge's program, which saves a helper container. */
const toBridge = (container: ProjectContainer, port: number): BridgeProcess =>
  container.project === INGRESS_PROJECT
    ? execBridge(container.docker, container.containerId, portBridgeCommand(port, []))
    : bridgeToReplica(container, port)
