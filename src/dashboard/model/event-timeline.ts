import * as v from 'valibot'
import type { EventRecord } from '../../api/client/api-types.ts'
import { UNREACHABLE } from '../../cluster/catalog/display-state.ts'
import { getHostId } from '../../cluster/catalog/host-id.ts'
import type { StatusLevel, TimelineEntry } from '../../history/timeline.ts'
import { type ClusterData, displayName } from '../cluster-data.ts'

const ChildEventSchema = v.object({
  eventname: v.string(),
  processname: v.string(),
  node: v.string(),
  expected: v.optional(v.unknown()),
})

type ChildEvent = v.InferOutput<typeof ChildEventSchema>

/** Parses the payload of a `supervisor` event. */
export const parseChildEvent = ({ name, payload = '' }: EventRecord): ChildEvent | undefined => {
  try {
    const parsed: unknown = name === 'supervisor' && JSON.parse(payload)
    return v.is(ChildEventSchema, parsed) ? parsed : undefined
  } catch {
    // Anyone can send an event of that name.
    return undefined
  }
}

const EVENT_DESCRIPTIONS = new Map<string, [StatusLevel, string]>([
  ['member-join', ['ok', 'joined']],
  ['member-leave', ['off', 'left']],
  ['member-failed', ['down', `became ${UNREACHABLE}`]],
  ['PROCESS_STATE_RUNNING', ['ok', 'is running']],
  ['PROCESS_STATE_EXITED', ['down', 'failed']],
  ['PROCESS_STATE_BACKOFF', ['down', 'could not start']],
  ['PROCESS_STATE_UNHEALTHY', ['down', 'is unhealthy']],
  ['PROCESS_STATE_STOPPED', ['off', 'was stopped']],
])

/** Timeline entries for membership changes, state changes of children, and user events. */
export const eventTimeline = (data: ClusterData): TimelineEntry[] => {
  const { events, members } = data
  const byId = new Map(members.map((member) => [member.id, member]))
  return events.flatMap((event): TimelineEntry | TimelineEntry[] => {
    const { time, type, name, payload } = event
    const child = parseChildEvent(event)
    if (type === 'user' && !child) {
      const text = `event ${name}${payload ? `: ${payload.slice(0, 120)}` : ''}`
      return { time, level: 'off', text, about: [] }
    }
    const description =
      child?.expected === 1
        ? (['off', 'has finished'] as const)
        : EVENT_DESCRIPTIONS.get(child?.eventname ?? type)
    if (!description) return []
    const [level, predicate] = description
    if (child) {
      const node = byId.get(child.node)?.name ?? child.node.replace(/\.\w+$/, '')
      const about = [`child/${node}/${child.processname}`, `node/${node}`]
      return { time, level, text: `${child.processname} of ${node} ${predicate}`, about }
    }
    return (event.members ?? []).map(({ id, name }) => {
      const member = byId.get(id)
      const host = member && getHostId(member)
      return {
        time,
        level,
        text: `${host ? `the node of ${displayName(member, data)}` : name} ${predicate}`,
        about: [host ? `host/${host}` : `node/${name}`],
      }
    })
  })
}
