// `run_on: one`: all hosts see an event, and each decides alone whether it is the one to handle it.
import type { NodeEvent } from '../bus/types.ts'

type RankedHost = { id: string; name: string }

/** A little longer than hosts take to notice that one of them has died. */
const TAKEOVER_WINDOW_MS = 15_000
const MAX_HELD_EVENTS = 1_000

/**
 * Returns a function from an event to those that this host is to handle now. A host that takes over
 * from a lost one also gets the events of the last seconds, which that one may not have seen.
 * `hosts` lists the hosts that are up, the responsible one first.
 */
export const createSingleHostFilter = (self: string, now: () => number) => {
  let held: { event: NodeEvent; host: string | undefined; at: number }[] = []
  return (event: NodeEvent, hosts: readonly RankedHost[]): NodeEvent[] => {
    const subjects = 'subjects' in event ? event.subjects.map(({ id }) => id) : []
    // A host does not hear of its own return.
    const responsible = hosts.find(
      ({ name }) => event.type !== 'host-back' || !subjects.includes(name),
    )
    held = held.filter(({ at }) => at > now() - TAKEOVER_WINDOW_MS).slice(-MAX_HELD_EVENTS)
    if (responsible?.id !== self) {
      // A takeover brings a new list of its own, which an older one must not follow.
      if (event.type !== 'ingress-changed') held.push({ event, host: responsible?.name, at: now() })
      return []
    }
    if (event.type !== 'host-lost') return [event]
    const missed = held.filter(({ host }) => subjects.includes(host ?? ''))
    held = []
    return [...missed.map((each) => each.event), event]
  }
}

/** A project hears of its own replicas and releases only. Undefined if none of them is left. */
export const forProject = (event: NodeEvent, project: string): NodeEvent | undefined => {
  if (!('subjects' in event) || event.type === 'ingress-changed') return event
  const subjects = event.subjects.filter((subject) => (subject.project ?? project) === project)
  return subjects.length > 0 ? { ...event, subjects } : undefined
}
