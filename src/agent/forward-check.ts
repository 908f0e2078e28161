import { joinHostPort } from '../lib/host-port.ts'
import { tcpAnswers } from '../lib/tcp-answers.ts'
import { pause, together } from '../lib/wait.ts'
import type { Shown } from '../surfaces/surface.ts'
import type { Forwarded } from '../ways/way.ts'
import { endDead } from './forward-service.ts'

const CHECK_MS = 10_000
const ANSWER_MS = 3_000

export type ForwardCheckOptions = {
  names: { snapshot(): Shown }
  /** Of Compose files. */
  services(): readonly Forwarded[]
  /** Forwarders that do not answer; called when they are others. */
  onSilent(places: ReadonlySet<string>): void
  onProblem(topic: string, problem: string | undefined): void
  signal: AbortSignal
}

/** Finds forwarders of live members that do not answer, and ends connections to those of the dead. */
export const checkForwarders = async (options: ForwardCheckOptions): Promise<void> => {
  const { names, onSilent, onProblem, signal } = options
  const answers = (place: string) => tcpAnswers(place, ANSWER_MS, signal)
  let silent: ReadonlySet<string> = new Set()
  while (!signal.aborted) {
    await pause(together(CHECK_MS), signal)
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
    await endDead((place) => places.has(place), answers).catch(() => {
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
  { ways }: Shown,
  services: readonly Forwarded[],
): ReadonlyMap<string, readonly string[]> => {
  const places = new Map<string, string[]>()
  for (const { name, isForwarded, targets } of ways?.values() ?? []) {
    for (const { ip, port = 0, isForwarder } of isForwarded ? targets : []) {
      const place = joinHostPort(ip, port)
      if (isForwarder) places.set(place, [...(places.get(place) ?? []), name])
    }
  }
  for (const { ip, port = 0, isForwarder } of services.flatMap(({ targets, service }) =>
    service ? targets : [],
  )) {
    if (isForwarder) places.set(joinHostPort(ip, port), ['the names of services'])
  }
  return places
}
