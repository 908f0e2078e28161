import { canConnectTcp, joinHostPort } from '../../lib/net.ts'
import { alignedDelayMs, pause } from '../../lib/time.ts'
import type { ProxyRoute } from '../../network/endpoints/endpoint.ts'
import type { EndpointView } from '../../network/endpoints/endpoint-view.ts'
import { closeDeadSessions } from './proxy-service.ts'

const CHECK_MS = 10_000
const ANSWER_MS = 3_000

export type ProxyCheckOptions = {
  names: { snapshot(): EndpointView }
  /** Of Compose files. */
  services(): readonly ProxyRoute[]
  /** Forwarders that do not answer; called when they are others. */
  onSilent(places: ReadonlySet<string>): void
  onProblem(topic: string, problem: string | undefined): void
  signal: AbortSignal
}

/** Finds forwarders of live members that do not answer, and ends connections to those of the dead. */
export const checkRemoteProxies = async (options: ProxyCheckOptions): Promise<void> => {
  const { names, onSilent, onProblem, signal } = options
  const answers = (place: string) => canConnectTcp(place, ANSWER_MS, signal)
  let silent: ReadonlySet<string> = new Set()
  while (!signal.aborted) {
    await pause(alignedDelayMs(CHECK_MS), signal)
    const places = placesOf(names.snapshot(), options.services())
    const found = await Promise.all(
      [...places.keys()].map(async (at) => ((await answers(at)) ? [] : at)),
    )
    if (signal.aborted) return
    const now = new Set(found.flat())
    for (const place of new Set([...silent, ...now])) {
      onProblem(
        `forwarder ${place}`,
        now.has(place) ? problemOf(place, places.get(place)) : undefined,
      )
    }
    if (now.size !== silent.size || [...now].some((place) => !silent.has(place))) onSilent(now)
    silent = now
    await closeDeadSessions((place) => places.has(place), answers).catch(() => {
      // A forwarder that does not run at the moment is asked next time.
    })
  }
}

const problemOf = (place: string, names: readonly string[] = []): string => {
  const port = place.slice(place.lastIndexOf(':') + 1)
  return `${names.join(', ')} may lead nowhere: ${place} does not answer; let TCP port ${port} through to that host`
}

/** Where forwarders of other nodes are, with the names that lead there. */
const placesOf = (
  { endpoints }: EndpointView,
  services: readonly ProxyRoute[],
): ReadonlyMap<string, readonly string[]> => {
  const places = new Map<string, string[]>()
  for (const { name, isProxied, backends } of endpoints?.values() ?? []) {
    for (const { ip, port = 0, isRemoteProxy } of isProxied ? backends : []) {
      const place = joinHostPort(ip, port)
      if (isRemoteProxy) places.set(place, [...(places.get(place) ?? []), name])
    }
  }
  for (const { ip, port = 0, isRemoteProxy } of services.flatMap(({ backends, service }) =>
    service ? backends : [],
  )) {
    if (isRemoteProxy) places.set(joinHostPort(ip, port), ['the names of services'])
  }
  return places
}
