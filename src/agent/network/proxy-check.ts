import type { Member } from '../../cluster/catalog/member.ts'
import { createWaker } from '../../lib/async.ts'
import type { Logger } from '../../lib/log.ts'
import { canConnectTcp, joinHostPort, probeTcp, splitHostPort } from '../../lib/net.ts'
import { alignedDelayMs, pause, TICK_MS } from '../../lib/time.ts'
import type { ProxyRoute } from '../../network/endpoints/endpoint.ts'
import type { EndpointView } from '../../network/endpoints/endpoint-view.ts'
import { closeDeadSessions } from './proxy-service.ts'

const CHECK_INTERVAL_MS = 2 * TICK_MS
const CONNECT_TIMEOUT_MS = 3_000
/** Enough for two SYNs. Serf has already waited for seconds. */
const LOST_TIMEOUT_MS = 2_000

type ProxyCheckOptions = {
  names: { snapshot(): EndpointView }
  /** The routes of Compose services. */
  services(): readonly ProxyRoute[]
  /** Called when the set of unreachable proxies changes. */
  onUnreachable(addresses: ReadonlySet<string>): void
  onProblem(topic: string, problem: string | undefined): void
  log: Logger
  signal: AbortSignal
}

/** Reports unreachable proxies of live members, and closes connections to those of dead ones. */
export const checkRemoteProxies = async (options: ProxyCheckOptions): Promise<void> => {
  const { names, onUnreachable, onProblem, log, signal } = options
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
    await closeDeadSessions(
      // Port 0 may be a container on this engine. The kernel reports when that one exits.
      ({ server }) =>
        server === '' || server.endsWith(':0') || proxies.has(server) ? undefined : server,
      async (address) => !(await canConnect(address)),
      log,
    ).catch(() => {
      // The local proxy is not running. The next check tries again.
    })
  }
}

type ListedMember = Pick<Member, 'addr' | 'port' | 'status' | 'tags'>

/** By IP address: the gossip and proxy ports of the machines that have a failed member, and no live one. */
export const findLostMachines = (members: readonly ListedMember[]): Map<string, number[]> => {
  const lost = new Map<string, number[]>()
  for (const { addr, port, status, tags } of members) {
    if (status === 'failed') lost.set(addr, [port, Number(tags['fwd'])].filter(Boolean))
  }
  for (const { addr, status } of members) if (status === 'alive') lost.delete(addr)
  return lost
}

/** Closes the connections to and from a failed member, unless its machine still answers. */
export const createLostMemberCheck = (log: Logger) => {
  const wake = createWaker()
  let lost = findLostMachines([])

  const closeSessions = async (signal: AbortSignal): Promise<void> => {
    const isSilent = async (ip: string): Promise<boolean> => {
      const probe = (port: number) => probeTcp(joinHostPort(ip, port), LOST_TIMEOUT_MS, signal)
      const results = await Promise.all((lost.get(ip) ?? []).map(probe))
      return !signal.aborted && results.every((result) => result === 'silent')
    }
    // It fails if the local proxy is not running. The next check tries again.
    await closeDeadSessions(
      ({ client, server }) => [client, splitHostPort(server).host].find((ip) => lost.has(ip)),
      isSilent,
      log,
    ).catch(() => {})
  }

  return {
    update: (members: readonly ListedMember[]): void => {
      const before = lost
      lost = findLostMachines(members)
      if ([...lost.keys()].some((ip) => !before.has(ip))) wake.now()
    },
    run: async (signal: AbortSignal): Promise<void> => {
      while (!signal.aborted) {
        if (lost.size > 0) await closeSessions(signal)
        await wake.next(lost.size > 0 ? alignedDelayMs(CHECK_INTERVAL_MS) : Infinity, signal)
      }
    },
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
