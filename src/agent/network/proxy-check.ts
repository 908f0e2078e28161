import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import { alignedDelayMs, pause, TICK_MS } from '../../lib/time.ts'
import type { ProxyRoute } from '../../network/endpoints/endpoint.ts'
import type { EndpointView } from '../../network/endpoints/endpoint-view.ts'
import { closeDeadSessions } from './proxy-service.ts'

const CHECK_INTERVAL_MS = 2 * TICK_MS
const CONNECT_TIMEOUT_MS = 3_000

type ProxyCheckOptions = {
  names: { snapshot(): EndpointView }
  /** The routes of Compose services. */
  services(): readonly ProxyRoute[]
  /** Called when the set of unreachable proxies changes. */
  onUnreachable(addresses: ReadonlySet<string>): void
  onProblem(topic: string, problem: string | undefined): void
  signal: AbortSignal
}

/** Reports unreachable proxies of live members, and closes connections to those of dead ones. */
export const checkRemoteProxies = async (options: ProxyCheckOptions): Promise<void> => {
  const { names, onUnreachable, onProblem, signal } = options
  const canConnect = (address: string) => canConnectTcp(address, CONNECT_TIMEOUT_MS, signal)
  let previous: ReadonlySet<string> = new Set()
  while (!signal.aborted) {
    await pause(alignedDelayMs(CHECK_INTERVAL_MS), signal)
    const proxies = listRemoteProxies(names.snapshot(), options.services())
    const failed = await Promise.all(
      [...proxies.keys()].map(async (address) => ((await canConnect(address)) ? [] : address)),
    )
    if (signal.aborted) return
    const unreachable = new Set(failed.flat())
    for (const address of new Set([...previous, ...unreachable])) {
      onProblem(
        `proxy ${address}`,
        unreachable.has(address)
          ? describeUnreachableProxy(address, proxies.get(address))
          : undefined,
      )
    }
    if (
      unreachable.size !== previous.size ||
      [...unreachable].some((address) => !previous.has(address))
    )
      onUnreachable(unreachable)
    previous = unreachable
    await closeDeadSessions((address) => proxies.has(address), canConnect).catch(() => {
      // The local proxy is not running. The next check tries again.
    })
  }
}

const describeUnreachableProxy = (address: string, names: readonly string[] = []): string => {
  const port = address.slice(address.lastIndexOf(':') + 1)
  return `cannot reach the proxy at ${address}, so ${names.join(', ')} on that host may be unreachable; open TCP port ${port}`
}

/** Maps the address of each remote proxy to the names that are routed through it. */
const listRemoteProxies = (
  { endpoints }: EndpointView,
  services: readonly ProxyRoute[],
): ReadonlyMap<string, readonly string[]> => {
  const proxies = new Map<string, string[]>()
  for (const { name, isProxied, backends } of endpoints?.values() ?? []) {
    for (const { ip, port = 0, isRemoteProxy } of isProxied ? backends : []) {
      const address = joinHostPort(ip, port)
      if (isRemoteProxy) proxies.set(address, [...(proxies.get(address) ?? []), name])
    }
  }
  for (const { ip, port = 0, isRemoteProxy } of services.flatMap(({ backends, service }) =>
    service ? backends : [],
  )) {
    if (isRemoteProxy) proxies.set(joinHostPort(ip, port), ['services'])
  }
  return proxies
}
