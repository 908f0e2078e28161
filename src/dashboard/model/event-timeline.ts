import type { EventRecord } from '../../api/client/api-types.ts'
import type { StatusLevel, TimelineEntry } from '../../history/timeline.ts'
import { hasFields, isText } from '../../lib/is.ts'
import { type ClusterData, displayName, getHostId } from '../cluster-data.ts'

type ChildEvent = { eventname: string; processname: string; node: string; expected?: unknown }

const isChildEvent = hasFields({ eventname: isText, processname: isText, node: isText })

/** What the event `supervisor` says. */
export const parseChildEvent = ({ name, payload = '' }: EventRecord): ChildEvent | undefined => {
  try {
    const found = name === 'supervisor' && JSON.parse(payload)
    return isChildEvent(found) ? found : undefined
  } catch {
    // Anybody may send an event of that name.
    return undefined
  }
}

const SAID = new Map<string, [StatusLevel, string]>([
  ['member-join', ['ok', 'joined']],
  ['member-leave', ['off', 'left']],
  ['member-failed', ['down', 'stopped answering']],
  ['PROCESS_STATE_RUNNING', ['ok', 'runs']],
  ['PROCESS_STATE_EXITED', ['down', 'failed']],
  ['PROCESS_STATE_BACKOFF', ['down', 'could not start']],
  ['PROCESS_STATE_UNHEALTHY', ['down', 'is unhealthy']],
  ['PROCESS_STATE_STOPPED', ['off', 'was stopped']],
])

/** Joins, deaths, children and users' events. */
export const eventTimeline = (known: ClusterData): TimelineEntry[] => {
  const { events, members } = known
  const byId = new Map(members.map((one) => [one.id, one]))
  return events.flatMap((event): TimelineEntry | TimelineEntry[] => {
    const { time, type, name, payload } = event
    const child = parseChildEvent(event)
    if (type === 'user' && !child) {
      const text = `event ${name}${payload ? `: ${payload.slice(0, 120)}` : ''}`
      return { time, level: 'off', text, about: [] }
    }
    const said =
      child?.expected === 1
        ? (['off', 'has finished'] as const)
        : SAID.get(child?.eventname ?? type)
    if (!said) return []
    const [level, what] = said
    if (child) {
      const node = byId.get(child.node)?.name ?? child.node.replace(/\.\w+$/, '')
      const about = [`child/${node}/${child.processname}`, `node/${node}`]
      return { time, level, text: `${child.processname} of ${node} ${what}`, about }
    }
    return (event.members ?? []).map(({ id, name }) => {
      const member = byId.get(id)
      const host = member && getHostId(member)
      return {
        time,
        level,
        text: `${host ? `the node of ${displayName(member, known)}` : name} ${what}`,
        about: [host ? `host/${host}` : `node/${name}`],
      }
    })
  })
}
